/** What a node does and reports while no leader responds to it, or its leader cannot reach it. */
import { setImmediate } from "node:timers/promises";
import { toNodeId } from "@strongroom/raft";
import { type Logger, silentLogger, utf8 } from "@strongroom/runtime";
import { type CommandDraft, KEY_KIND, makeKey } from "@strongroom/storage";
import { afterEach, describe, expect, it } from "vitest";
import { AddressKeeper } from "./membership/address-keeper.ts";
import { decodeNodeRecord, nodeKey } from "./state/node-record.ts";
import { TestCluster, type TestNode } from "./testing/nodes.ts";

let cluster: TestCluster | undefined;

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

const DRAFT: CommandDraft = {
  guards: [],
  mutations: [{ kind: "put", key: makeKey(KEY_KIND.barrier, utf8("k")), term: 0, value: utf8("v") }],
};

/** Much longer than any of these tests waits. */
const DEADLINE_MS = 600_000;

async function three(logger: Logger = silentLogger) {
  cluster = new TestCluster({ logger });
  await cluster.startVoters(3);
  const running = cluster;
  const leader = await running.leader();
  const [follower, third] = running.nodes.filter((node) => node !== leader) as [TestNode, TestNode];
  const read = async (node: TestNode) => (await node.store.linearizableSnapshot(running.within(DEADLINE_MS))).release();
  const write = (node: TestNode) => node.store.commit(DRAFT, running.within(DEADLINE_MS));
  return { cluster: running, leader, follower, third, read, write };
}

const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => "ok",
    (error: { readonly code: string }) => error.code,
  );

describe("a disconnected node", () => {
  it("fails waiting and new requests long before their deadline, and serves again when it is reconnected", async () => {
    const lines: string[] = [];
    const note = (text: string) => void lines.push(text);
    const logger = { ...silentLogger, info: note, warn: note };
    const { cluster, leader, follower, third, read, write } = await three(logger);
    await write(follower);
    cluster.network.partition([[leader.id, third.id], [follower.id]]);
    const waiting = [codeOf(read(follower)), codeOf(write(follower))];
    expect(await waiting[0]).toBe("unavailable");
    expect(["unavailable", "outcome_unknown"]).toContain(await waiting[1]);
    expect(await codeOf(read(follower))).toBe("unavailable");
    expect(await codeOf(write(follower))).toBe("unavailable");
    expect(follower.shell.status()).toMatchObject({ contact: "lost", leaderId: 0 });
    expect(await codeOf(write(third))).toBe("ok");
    cluster.network.heal();
    await cluster.until(() => follower.shell.status().contact === "ok");
    // The worker hears of it in the next turn.
    await setImmediate();
    expect([await codeOf(read(follower)), await codeOf(write(follower))]).toEqual(["ok", "ok"]);
    expect(lines.filter((line) => line.includes("cannot reach a leader"))).toHaveLength(1);
    expect(lines.filter((line) => line.includes("has a leader again"))).toHaveLength(1);
  });

  it("is equally unhealthy if only its own messages to the leader are lost", async () => {
    const { cluster, leader, follower, read } = await three();
    cluster.network.cut(follower.id, leader.id);
    expect(await codeOf(read(follower))).toBe("unavailable");
    expect(follower.shell.status().contact).toBe("lost");
  });

  it("does not count as online if the leader cannot reach it but still hears it", async () => {
    const { cluster, leader, follower } = await three();
    const seen = () => leader.shell.status().members.find(({ nodeId }) => nodeId === follower.id);
    await cluster.until(() => seen()?.online === true);
    cluster.network.cut(leader.id, follower.id);
    await cluster.until(() => seen()?.online === false);
    expect(seen()?.lastContactMs).toBeGreaterThan(1_000);
    cluster.network.heal();
    await cluster.until(() => seen()?.online === true);
  });
});

describe("an election", () => {
  it("delays reads and writes, but fails none", async () => {
    const { cluster, leader, follower, third, read, write } = await three();
    await write(follower);
    cluster.network.partition([[leader.id], [follower.id, third.id]]);
    expect(await Promise.all([follower, third].map((node) => codeOf(read(node))))).toEqual(["ok", "ok"]);
    expect(await codeOf(write(follower))).toBe("ok");
  });
});

describe("the leader", () => {
  it("reports since when it leads, and no other node does", async () => {
    const { leader, follower } = await three();
    const since = leader.shell.status().leadsSinceMs;
    expect(since).toBeGreaterThan(0);
    expect((await leader.client.status()).leadsSinceMs).toBe(since);
    expect(follower.shell.status().leadsSinceMs).toBeUndefined();
  });
});

describe("a removed node", () => {
  it("learns of its removal after a restart, and reports it to its clients", async () => {
    const { cluster, leader, follower, read } = await three();
    await cluster.stop(follower.id);
    await leader.manager.removePeer(follower.id, cluster.within(5_000));
    const removed = await cluster.start(follower.id);
    await cluster.until(() => removed.shell.status().contact === "removed");
    await expect(read(removed)).rejects.toThrow("was removed from the cluster");
    expect(removed.shell.status().leaderId).toBe(0);
  });
});

describe("AddressKeeper", () => {
  it("updates the stored addresses of a node that moved, once it is unsealed", async () => {
    const { cluster, follower, third } = await three();
    let isOpen = false;
    const addresses = { clusterAddress: "moved:2", apiAddress: "https://moved:1", grpcAddress: "" };
    const keeper = new AddressKeeper({
      store: follower.store,
      addresses,
      isOpen: () => isOpen,
      timers: cluster.world.timers,
      logger: silentLogger,
    });
    const row = async () => {
      const snapshot = await third.store.linearizableSnapshot(cluster.within(5_000));
      const record = decodeNodeRecord(snapshot.get(nodeKey(toNodeId(follower.id)))?.value ?? new Uint8Array(0));
      snapshot.release();
      return record;
    };
    const before = await row();
    await keeper.look();
    expect(await row()).toEqual(before);
    isOpen = true;
    await keeper.look();
    expect(await row()).toEqual({ ...before, ...addresses });
    const { appliedIndex } = follower.shell.status();
    await keeper.look();
    expect(follower.shell.status().appliedIndex).toBe(appliedIndex);
    await keeper.close();
  });
});
