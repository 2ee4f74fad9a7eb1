import { describe, expect, it } from "vitest";
import { KeyServices } from "./key-services/key-services.ts";
import { type StaticKey, StaticKeyService, type StaticKeys } from "./key-services/static/static-key-service.ts";
import { openShares } from "./open-seal.ts";
import { decodeSealRecord } from "./seal-record.ts";
import { TestCluster } from "./testing/test-cluster.ts";
import { testKeyServices } from "./testing/test-key-services.ts";
import { createTestKeyWrap } from "./testing/test-key-wrap.ts";

const record = (cluster: TestCluster) => decodeSealRecord(cluster.record ?? new Uint8Array(0));

/** Gives three shares to three nodes. The result of the last one. */
async function approve(cluster: TestCluster, migrate: readonly boolean[] = [true, true, true]) {
  const results = [];
  for (const [i, flag] of migrate.entries())
    results.push(await cluster.node(i + 1).service.submitShare(cluster.share(i), `client-${i}`, flag));
  return results.at(-1);
}

/** The cluster's nodes are configured for `names`, and the record knows only what was committed. */
function configure(cluster: TestCluster, names: readonly string[], nodes: readonly number[] = [1, 2, 3]): void {
  const services = testKeyServices(cluster.entropy, cluster.time, names);
  for (const node of nodes) cluster.servicesOf.set(node, services);
}

describe("a migration of the seal", () => {
  it("unseals a cluster with its key shares, and makes them recovery keys of the new key services", async () => {
    const cluster = await TestCluster.start(3);
    configure(cluster, ["first", "second"]);
    const before = { rootKey: cluster.rootKey, commitments: record(cluster).commitments };
    expect(await approve(cluster)).toMatchObject({ migration: "", sealed: false });
    expect(cluster.open).toEqual([true, true, true]);
    const after = record(cluster);
    expect(after).toMatchObject({ type: "auto", sharesOpen: false, commitments: before.commitments });
    expect(cluster.rootKey).not.toEqual(before.rootKey);
    expect((await cluster.servicesOf.get(2)?.open(after))?.rootKey.expose()).toEqual(cluster.rootKey);
    expect(cluster.node(3).staged).toEqual(cluster.rootKey);
    const shares = [0, 1, 2].map((i) => cluster.share(i));
    expect((await openShares(shares, after, createTestKeyWrap(cluster.entropy))).rootKey).toBeUndefined();
  });

  it("returns to key shares, though the key service is lost", async () => {
    const cluster = await TestCluster.start(3);
    await cluster.seal(1, false);
    for (const node of cluster.nodes.values()) node.open = true;
    configure(cluster, []);
    expect(await approve(cluster)).toMatchObject({ migration: "" });
    const shares = [2, 3, 4].map((i) => cluster.share(i));
    const opened = await openShares(shares, record(cluster), createTestKeyWrap(cluster.entropy));
    expect(opened.rootKey?.expose()).toEqual(cluster.rootKey);
  });

  it("needs the approval of every custodian whose share counts", async () => {
    const cluster = await TestCluster.start(3);
    configure(cluster, ["first"]);
    expect((await approve(cluster, [true, false, true]))?.migration).toBeUndefined();
    expect([record(cluster).type, cluster.open]).toEqual(["shamir", [true, true, true]]);
  });

  it("waits for nodes that cannot use the new seal, and not for those that are down", async () => {
    const cluster = await TestCluster.start(3);
    configure(cluster, ["first"], [1, 2]);
    expect(await approve(cluster)).toMatchObject({
      migration: expect.stringContaining("these nodes cannot use the new seal: n3;"),
    });
    expect([record(cluster).type, cluster.open]).toEqual(["shamir", [true, true, true]]);
    cluster.unreachable.add(3);
    const last = [0, 1, 2].map((i) => cluster.node(1).service.submitShare(cluster.share(i), "client", true));
    expect((await Promise.all(last)).at(-1)).toMatchObject({ migration: "" });
    expect(record(cluster).type).toBe("auto");
  });

  it("changes nothing if the command fails, and says so", async () => {
    const cluster = await TestCluster.start(3);
    configure(cluster, ["first"]);
    const before = cluster.record;
    cluster.commitFails = true;
    expect((await approve(cluster))?.migration).toBe("an internal error, which the leader's log has");
    expect(cluster.record).toEqual(before);
  });

  it("leaves one valid seal if its leader dies after any message", async () => {
    for (let messages = 0; ; messages++) {
      const cluster = await TestCluster.start(3);
      for (const node of cluster.nodes.values()) node.open = true;
      configure(cluster, ["first"]);
      for (const i of [0, 1]) await cluster.node(1).service.submitShare(cluster.share(i), "client", true);
      cluster.dieAfter(messages);
      const outcome = await cluster.node(1).service.submitShare(cluster.share(2), "client", true);
      const keyWrap = createTestKeyWrap(cluster.entropy);
      const byShares = await openShares(
        [0, 1, 2].map((i) => cluster.share(i)),
        record(cluster),
        keyWrap,
      );
      const byService = await cluster.servicesOf
        .get(2)
        ?.open(record(cluster))
        .catch(() => undefined);
      expect([byShares.rootKey, byService?.rootKey].map((key) => key?.expose())).toContainEqual(cluster.rootKey);
      expect([byShares.rootKey, byService].filter((opened) => opened !== undefined)).toHaveLength(1);
      if (outcome.migration === "") return expect(messages).toBeGreaterThan(5);
    }
  });
});

describe("another key under the name of the seal", () => {
  type Block = StaticKeys & { readonly name?: string; readonly disabled?: boolean };
  const key = (id: string, byte: number): StaticKey => ({ id, key: new Uint8Array(32).fill(byte) });
  const [a, b] = [key("a", 1), key("b", 2)];
  const only = (current: StaticKey): Block => ({ current, previous: undefined });
  const old = { ...only(a), disabled: true };

  function configureBlocks(cluster: TestCluster, blocks: readonly Block[], nodes = [1, 2, 3]): KeyServices {
    const configured = blocks.map(({ name = "static", disabled = false, ...keys }) => {
      return { type: "static", name, disabled, connect: async () => new StaticKeyService(() => keys, cluster.entropy) };
    });
    const services = new KeyServices(configured, { keyWrap: createTestKeyWrap(cluster.entropy), timers: cluster.time });
    for (const node of nodes) cluster.servicesOf.set(node, services);
    return services;
  }

  it.each<[string, Block[]]>([
    ["after the disabled one", [old, only(b)]],
    ["before the disabled one", [only(b), old]],
    ["with the id of the disabled one", [old, only(key("a", 2))]],
    ["that also knows the disabled one", [old, { current: b, previous: a }]],
    ["while the disabled one has a new name", [{ ...old, name: "old" }, only(b)]],
  ])("waits for the custodians, %s", async (_, blocks) => {
    const cluster = await TestCluster.start(3);
    configureBlocks(cluster, [only(a)]);
    await approve(cluster);
    const services = configureBlocks(cluster, blocks);
    const isChanging = async (): Promise<boolean> => {
      const present = record(cluster);
      const [sealed = expect.fail("the seal has a key service")] = present.type === "auto" ? present.sealedKeys : [];
      await services.check(present, sealed);
      return services.replacesKeyOf(sealed);
    };
    const before = cluster.record;
    await cluster.node(1).service.renewSeal();
    expect([cluster.record, await isChanging()]).toEqual([before, true]);
    expect(await approve(cluster)).toMatchObject({ migration: "" });
    expect(await isChanging()).toBe(false);
    await expect(configureBlocks(cluster, [only(a)]).open(record(cluster))).rejects.toThrow();
  });

  it.each<[string, Block[]]>([
    ["under the same name", [old, only(b)]],
    ["under another name", [old, { ...only(b), name: "next" }]],
    ["for key shares", [old]],
  ])("reports no success while only a follower is configured for the change, %s", async (_, blocks) => {
    const cluster = await TestCluster.start(3);
    configureBlocks(cluster, [only(a)]);
    await approve(cluster);
    const before = cluster.record;
    configureBlocks(cluster, blocks, [2]);
    expect((await approve(cluster))?.migration).toContain("these nodes cannot use the new seal: n2;");
    expect(cluster.record).toEqual(before);
  });

  it("waits for the custodians while a second key service opens the cluster", async () => {
    const cluster = await TestCluster.start(3);
    const spare = { ...only(key("c", 3)), name: "spare" };
    configureBlocks(cluster, [only(a), spare]);
    await approve(cluster);
    const before = cluster.record;
    configureBlocks(cluster, [only(b), spare]);
    await cluster.node(1).service.renewSeal();
    expect(cluster.record).toEqual(before);
  });
});

describe("a new version of a key service's key", () => {
  it("encrypts the unseal key without custodians, and then opens the cluster alone", async () => {
    const cluster = await TestCluster.start(3);
    const [old, next] = ["old", "next"].map((id) => ({ id, key: cluster.entropy.bytes(32) })) as [StaticKey, StaticKey];
    let keys: StaticKeys = { current: old, previous: undefined };
    const connect = async () => new StaticKeyService(() => keys, cluster.entropy);
    const parts = { keyWrap: createTestKeyWrap(cluster.entropy), timers: cluster.time };
    const services = new KeyServices([{ type: "static", name: "main", disabled: false, connect }], parts);
    for (const node of [1, 2, 3]) cluster.servicesOf.set(node, services);
    await approve(cluster);
    const before = cluster.record;
    await cluster.node(1).service.renewSeal();
    expect(cluster.record).toEqual(before);
    keys = { current: next, previous: old };
    await cluster.node(1).service.renewSeal();
    expect(record(cluster)).toMatchObject({ sealedKeys: [{ keyId: "next" }] });
    keys = { current: next, previous: undefined };
    expect((await services.open(record(cluster))).rootKey.expose()).toEqual(cluster.rootKey);
    const shares = [0, 1, 2].map((i) => cluster.share(i));
    await expect(openShares(shares, record(cluster), parts.keyWrap)).resolves.toBeDefined();
  });
});
