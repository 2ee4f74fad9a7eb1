import { fromHex, toHex, utf8 } from "@strongroom/runtime";
import { KEY_KIND, localRow, makeKey, PREVIOUS_RELEASE } from "@strongroom/storage";
import { afterEach, describe, expect, it } from "vitest";
import { VersionKeeper } from "../duties/version-keeper.ts";
import { TestCluster, type TestNode, type TestNodeOptions } from "../testing/nodes.ts";
import {
  CLUSTER_VERSION_KEY,
  decodeClusterVersion,
  encodeClusterVersion,
  NewerClusterError,
  requireSupported,
} from "./cluster-version.ts";

const PREVIOUS = PREVIOUS_RELEASE.clusterVersion;
const NEXT = PREVIOUS + 1;

let cluster: TestCluster | undefined;

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

const key = (name: string) => makeKey(KEY_KIND.barrier, utf8(name));

function write(node: TestNode, at: Uint8Array, value: Uint8Array, term = 1): Promise<string> {
  return node.store
    .commit(
      { guards: [], mutations: [{ kind: "put", key: at, term, value }] },
      { deadlineMs: node.store.clock.monotonicMs() + 10_000 },
    )
    .then(({ outcome }) => outcome);
}

function keeper(made: TestCluster, node: TestNode): VersionKeeper {
  const { timers, logger } = made.world;
  const parts = { store: node.store, client: node.client, isOpen: () => true, timers, logger };
  return new VersionKeeper({ intervalMs: 1e9 }, parts);
}

async function restartAll(made: TestCluster, options: TestNodeOptions = {}): Promise<void> {
  const ids = made.nodes.map(({ id }) => id);
  await made.close();
  for (const id of ids) await made.start(id, options);
}

const versionOf = async (node: TestNode) => (await node.client.status()).clusterVersion;

describe("the row of the cluster's version", () => {
  it("contains its format and a number; anything else was written by newer software", () => {
    expect(toHex(encodeClusterVersion(2))).toBe("0100000002");
    expect(decodeClusterVersion(fromHex("0100000102"))).toBe(258);
    expect(decodeClusterVersion(undefined)).toBe(1);
    for (const strange of ["", "01", "0200000002", "010000000200"])
      expect(decodeClusterVersion(fromHex(strange))).toBe(Number.POSITIVE_INFINITY);
  });

  it("stops software that does not support it, and says what to do", () => {
    requireSupported(2, 2);
    expect(() => requireSupported(3, 2)).toThrow(/version is 3; this server supports 2.*Start a newer server/);
    expect(() => requireSupported(Number.POSITIVE_INFINITY, 2)).toThrow(NewerClusterError);
  });
});

describe("a cluster whose software is upgraded node by node", () => {
  it("writes new formats only when its last member is upgraded, and serves all the time", async () => {
    cluster = new TestCluster();
    await cluster.startVoters(3, { supportedVersion: PREVIOUS });
    for (const id of [1, 2, 3]) {
      for (const node of cluster.nodes) {
        await keeper(cluster, node).look();
        expect(await versionOf(node)).toBe(PREVIOUS);
      }
      await cluster.stop(id);
      await cluster.start(id, { supportedVersion: NEXT });
      expect(await write(await cluster.leader(), key(`during ${id}`), utf8("v"))).toBe("applied");
    }
    const leader = await cluster.leader();
    await cluster.until(async () =>
      (await leader.client.status()).members.every((member) => member.online && member.supportedVersion === NEXT),
    );
    for (const node of cluster.nodes) if (node !== leader) await keeper(cluster, node).look();
    expect(await versionOf(leader)).toBe(PREVIOUS);
    const version = keeper(cluster, leader);
    await version.look();
    expect(await versionOf(leader)).toBe(NEXT);
    // The version neither falls nor is written twice.
    const { commitIndex } = leader.shell.status();
    await version.look();
    expect(leader.shell.status().commitIndex).toBe(commitIndex);
    expect(await write(leader, CLUSTER_VERSION_KEY, encodeClusterVersion(PREVIOUS), 0)).toBe("rejected");
    // A node that is downgraded to the old software reports it and loses nothing.
    const [behind] = cluster.nodes.filter((node) => node !== leader) as [TestNode];
    await cluster.stop(behind.id);
    await expect(cluster.start(behind.id, { supportedVersion: PREVIOUS })).rejects.toThrow(/Start a newer server/);
  });

  it("keeps its version while a member is away or joins at the same moment", async () => {
    cluster = new TestCluster();
    await cluster.startVoters(3, { supportedVersion: PREVIOUS });
    await restartAll(cluster, { supportedVersion: NEXT });
    const leader = await cluster.leader();
    const [away] = cluster.nodes.filter((node) => node !== leader) as [TestNode];
    await cluster.stop(away.id);
    await cluster.until(async () =>
      (await leader.client.status()).members.some((member) => member.nodeId === away.id && !member.online),
    );
    await keeper(cluster, leader).look();
    expect(await versionOf(leader)).toBe(PREVIOUS);
    await cluster.start(away.id, { supportedVersion: NEXT });
    await cluster.until(async () =>
      (await leader.client.status()).members.every((member) => member.online && member.supportedVersion === NEXT),
    );
    // After all members were checked and before the command, a fourth node joins, whose version is unknown.
    const made = cluster;
    const { timers, logger } = made.world;
    const racing = new VersionKeeper(
      { intervalMs: 1e9 },
      {
        store: leader.store,
        client: {
          status: async () => {
            const status = await leader.client.status();
            await made.join(4);
            return status;
          },
        },
        isOpen: () => true,
        timers,
        logger,
      },
    );
    await racing.look();
    expect(await versionOf(leader)).toBe(PREVIOUS);
  });

  it("stops a member with the old software that joins or returns too late", async () => {
    cluster = new TestCluster();
    await cluster.startVoters(2, { supportedVersion: PREVIOUS });
    await restartAll(cluster, { supportedVersion: NEXT });
    const leader = await cluster.leader();
    const old = await cluster.start(3, { supportedVersion: PREVIOUS });
    expect(await write(leader, CLUSTER_VERSION_KEY, encodeClusterVersion(NEXT), 0)).toBe("applied");
    await cluster.join(3);
    const { deadlineMs } = cluster.within(10_000);
    while (old.fatal.length === 0 && cluster.world.clock.monotonicMs() < deadlineMs)
      await new Promise((resolve) => setTimeout(resolve, 5));
    expect(old.fatal[0]?.message).toContain(`version is ${NEXT}; this server supports ${PREVIOUS}`);
    old.fatal.length = 0;
    expect(await write(leader, key("after"), utf8("v"))).toBe("applied");
  });
});

describe("a cluster that is upgraded by a full stop", () => {
  const OLD = { supportedVersion: 10 };

  /** One node, whose data has no signed write, so that the version is still that of the init. */
  async function upgradedNode(): Promise<TestNode> {
    cluster = new TestCluster();
    await cluster.start(1, { ...OLD, bootstrap: true });
    await restartAll(cluster);
    const node = await cluster.leader();
    await cluster.until(async () => (await versionOf(node)) === OLD.supportedVersion);
    return node;
  }

  it("raises its version in an entry before its first write, so that the old release refuses the data", async () => {
    const node = await upgradedNode();
    expect(await write(node, key("first"), utf8("v"))).toBe("applied");
    const indexOf = (at: Uint8Array) => localRow(node.store, at)?.revision.index ?? Number.NaN;
    expect(await versionOf(node)).toBe(PREVIOUS);
    expect(indexOf(CLUSTER_VERSION_KEY)).toBeLessThan(indexOf(key("first")));
    await cluster?.stop(1);
    await expect(cluster?.start(1, OLD)).rejects.toThrow(/Start a newer server/);
  });

  it("raises its version before a change of its members", async () => {
    const node = await upgradedNode();
    await cluster?.join(2);
    expect(await versionOf(node)).toBe(PREVIOUS);
  });

  it("raises its version without a write, and waits for no member", async () => {
    const node = await upgradedNode();
    const { timers, logger } = (cluster as TestCluster).world;
    const own = await node.client.status();
    const members = own.members.flatMap((member) => [member, { ...member, nodeId: 2, online: false }]);
    const client = { status: async () => ({ ...own, members }) };
    await new VersionKeeper(
      { intervalMs: 1e9 },
      { store: node.store, client, isOpen: () => true, timers, logger },
    ).look();
    expect(await versionOf(node)).toBe(PREVIOUS);
  });
});
