import { assert } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  CeremonyUnavailableError,
  InvalidShareError,
  NotInitializedError,
  SecondHolderError,
  StateUnprovenError,
  StateWrongError,
  WrongShareError,
} from "../errors.ts";
import { TestCluster } from "../testing/test-cluster.ts";
import { CEREMONY_METHOD } from "./ceremony-parts.ts";
import { decodeReply } from "./ceremony-replies.ts";
import { encodeRequest } from "./ceremony-requests.ts";
import { CEREMONY_TTL_MS } from "./unseal-ceremony.ts";

const CLIENT = "192.0.2.1";

const submit = (cluster: TestCluster, node: number, index: number, client = CLIENT) =>
  cluster.node(node).service.submitShare(cluster.share(index), client);

describe("CeremonyService", () => {
  it("ends an unseal as complete although a client polls the status while the node opens", async () => {
    const cluster = await TestCluster.start(1);
    const { service } = cluster.node(1);
    cluster.refuseToOpen = () => void service.status();
    await submit(cluster, 1, 0);
    const id = (await service.operations.running())[0]?.id ?? "";
    for (const index of [1, 2]) await submit(cluster, 1, index);
    expect(await service.operations.look({ id })).toMatchObject({ state: "complete" });
  });

  it("unseals all three nodes with three shares given to three different ones", async () => {
    const cluster = await TestCluster.start(3);
    expect(await submit(cluster, 2, 0)).toEqual({
      progress: 1,
      threshold: 3,
      shares: 5,
      index: 0,
      duplicate: false,
      complete: undefined,
      sealed: true,
    });
    expect(await submit(cluster, 3, 4)).toMatchObject({ progress: 2, index: 4, sealed: true });
    expect(await cluster.node(2).service.status()).toEqual({ progress: 2, threshold: 3, shares: 5, sealed: true });
    expect(await submit(cluster, 1, 2)).toMatchObject({ sealed: false, complete: { opened: [1, 2, 3], failed: [] } });
    expect(cluster.open).toEqual([true, true, true]);
    expect(await cluster.node(3).service.status()).toMatchObject({ progress: 0, sealed: false });
  });

  it("unseals all nodes if the last share goes to a follower, whose response says that it is unsealed", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 1, 0);
    await submit(cluster, 1, 1);
    expect(await submit(cluster, 3, 2)).toMatchObject({ sealed: false, complete: { opened: [1, 2, 3], failed: [] } });
    expect(cluster.open).toEqual([true, true, true]);
  });

  it("unseals the node that received the shares if there is no leader, and through it the others", async () => {
    const cluster = await TestCluster.start(3);
    cluster.leader = undefined;
    for (const index of [0, 1, 2]) await submit(cluster, 2, index);
    expect(cluster.open).toEqual([true, true, true]);
  });

  it("unseals a collector without a proof of its state once another member is unsealed, and reports it if there is none", async () => {
    const cluster = await TestCluster.start(3);
    cluster.refuseToOpen = (nodeId) =>
      nodeId === 1 && !cluster.open.includes(true) ? new StateUnprovenError() : undefined;
    for (const index of [0, 1]) await submit(cluster, 1, index);
    expect(await submit(cluster, 1, 2)).toMatchObject({ sealed: false, complete: { opened: [1, 2, 3], failed: [] } });
    const alone = await TestCluster.start(1);
    alone.refuseToOpen = () => new StateUnprovenError();
    for (const index of [0, 1]) await submit(alone, 1, index);
    await expect(submit(alone, 1, 2)).rejects.toThrow(StateUnprovenError);
    expect(alone.open).toEqual([false]);
  });

  it("unseals the other members if the state of one is wrong, and reports that one", async () => {
    const cluster = await TestCluster.start(3);
    cluster.refuseToOpen = (nodeId) => (nodeId === 1 ? new StateWrongError() : undefined);
    for (const index of [0, 1]) await submit(cluster, 1, index);
    expect(await submit(cluster, 1, 2)).toMatchObject({ sealed: true, complete: { opened: [2, 3], failed: [1] } });
    const alone = await TestCluster.start(1);
    alone.refuseToOpen = () => new StateWrongError();
    for (const index of [0, 1]) await submit(alone, 1, index);
    await expect(submit(alone, 1, 2)).rejects.toThrow(StateWrongError);
  });

  it("reports a wrong share at once, on any node, and keeps the earlier ones", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    const wrong = cluster.share(1).map((byte, i) => (i === 5 ? byte ^ 1 : byte));
    for (const node of [1, 2, 3])
      await expect(cluster.node(node).service.submitShare(wrong, CLIENT)).rejects.toThrow(WrongShareError);
    await expect(cluster.node(3).service.submitShare(new Uint8Array(5), CLIENT)).rejects.toThrow(InvalidShareError);
    expect(await submit(cluster, 3, 1)).toMatchObject({ progress: 2 });
  });

  it("opens with three right shares between and after 10,000 wrong ones", async () => {
    const cluster = await TestCluster.start(3);
    const wrong = cluster.entropy.bytes(33);
    let refused = 0;
    for (let i = 0; i < 10_000; i++) {
      if (i === 3_000 || i === 6_000) await submit(cluster, 2, i / 3_000);
      wrong[i % 32] = (wrong[i % 32] as number) + 1;
      const error: unknown = await cluster
        .node(1)
        .service.submitShare(wrong, CLIENT)
        .catch((caught) => caught);
      if (error instanceof WrongShareError) refused++;
    }
    expect(refused).toBe(10_000);
    expect(await submit(cluster, 3, 0)).toMatchObject({ complete: { opened: [1, 2, 3] } });
    const [last] = cluster.steps.slice(-1);
    expect([cluster.steps.length, last]).toEqual([5, "unseal complete 3/3"]);
  });

  it("counts a share once, on whichever nodes it is given", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    expect(await submit(cluster, 3, 0)).toMatchObject({ progress: 1, duplicate: true });
    expect(await submit(cluster, 1, 0)).toMatchObject({ progress: 1, duplicate: true });
  });

  it("accepts shares on an unsealed node for sealed members, and says so", async () => {
    const cluster = await TestCluster.start(3);
    cluster.node(1).open = true;
    cluster.node(2).open = true;
    expect(await submit(cluster, 2, 0)).toMatchObject({ sealed: false, progress: 1 });
    expect(await submit(cluster, 1, 1)).toMatchObject({ sealed: false, progress: 2 });
    expect(await submit(cluster, 2, 2)).toMatchObject({ sealed: false, complete: { opened: [1, 2, 3], failed: [] } });
    expect(cluster.node(3).open).toBe(true);
  });

  it("reports members that could not be reached, and unseals them in a later ceremony", async () => {
    const cluster = await TestCluster.start(3);
    cluster.unreachable.add(3);
    await submit(cluster, 1, 0);
    await submit(cluster, 2, 1);
    expect(await submit(cluster, 1, 2)).toMatchObject({ complete: { opened: [1, 2], failed: [3] } });
    expect(cluster.open).toEqual([true, true, false]);
    cluster.unreachable.clear();
    for (const index of [4, 3, 2]) await submit(cluster, 3, index);
    expect(cluster.open).toEqual([true, true, true]);
  });

  it("refuses a second running process of one node, its share and the key", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    const copy = cluster.startNode(2, 2);
    await expect(copy.service.submitShare(cluster.share(1), CLIENT)).rejects.toThrow(SecondHolderError);
    expect(await submit(cluster, 3, 1)).toMatchObject({ progress: 2 });
    await submit(cluster, 1, 2);
    expect(cluster.open).toEqual([true, true, true]);
    expect(copy.open).toBe(false);
  });

  it("unseals neither of two processes if the one at the address is not the one that submitted a share", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    const first = cluster.node(2);
    cluster.nodes.set(2, cluster.startNode(2, 1));
    await submit(cluster, 3, 1);
    expect(await submit(cluster, 1, 2)).toMatchObject({ complete: { opened: [1, 3], failed: [2] } });
    expect([first.open, cluster.node(2).open]).toEqual([false, false]);
  });

  it("refuses a process that runs as the collector's own node", async () => {
    const cluster = await TestCluster.start(3);
    const copy = cluster.startNode(1, 2);
    cluster.leader = 2;
    await submit(cluster, 1, 0);
    await expect(copy.service.submitShare(cluster.share(1), CLIENT)).rejects.toThrow(SecondHolderError);
    cluster.leader = 1;
    const begun = decodeReply(await cluster.node(1).service.handle(encodeRequest({ type: "begin" }), 2));
    assert(begun.type === "begun", "an initialised collector begins");
    const proof = { nodeId: 1, bootCounter: 2, publicKey: new Uint8Array(32), signature: new Uint8Array(64) };
    const share = encodeRequest({
      type: "client-share",
      nonce: begun.nonce,
      proof,
      sealedShare: new Uint8Array(50),
      client: CLIENT,
    });
    expect([...(await cluster.node(1).service.handle(share, 1))]).toEqual([1, 7, 4]);
  });

  it("continues with a node that was restarted during the ceremony", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    cluster.nodes.set(2, cluster.startNode(2, 2));
    expect(await submit(cluster, 2, 1)).toMatchObject({ progress: 2 });
    await submit(cluster, 3, 2);
    expect(cluster.open).toEqual([true, true, true]);
  });

  it("sends nothing to a process at a member's address that cannot prove its identity", async () => {
    const cluster = await TestCluster.start(3);
    cluster.nodes.set(3, { ...cluster.startNode(2, 1), nodeId: 3 });
    await submit(cluster, 1, 0);
    await submit(cluster, 1, 1);
    expect(await submit(cluster, 1, 2)).toMatchObject({ complete: { opened: [1, 2], failed: [3] } });
    expect(cluster.open).toEqual([true, true, false]);
  });

  it("refuses requests of nodes that are no members, and malformed ones", async () => {
    const cluster = await TestCluster.start(3);
    const { service } = cluster.node(1);
    expect([...(await service.handle(encodeRequest({ type: "begin" }), 9))]).toEqual([1, 7, 3]);
    for (const garbage of [[], [1], [2, 1], [1, 99], [1, 1, 0], [1, 2, 0, 0, 0, 9]]) {
      expect([...(await service.handle(Uint8Array.from(garbage), 2))]).toEqual([1, 7, 5]);
    }
  });

  it("responds to every possible message of a member, and unseals nothing by it", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    await submit(cluster, 3, 1);
    const recorded = cluster.calls.map(({ payload }) => payload);
    const edit = fc.record({ at: fc.nat(400), byte: fc.nat(255), cut: fc.nat(400) });
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom(...recorded),
        fc.array(edit, { maxLength: 3 }),
        fc.constantFrom(1, 2, 3, 9),
        async (payload, edits, caller) => {
          let bytes = payload.slice();
          for (const { at, byte, cut } of edits) {
            if (at < bytes.length) bytes[at] = byte;
            if (cut < 40) bytes = bytes.slice(0, bytes.length - cut);
          }
          for (const { service } of cluster.nodes.values()) expect((await service.handle(bytes, caller))[0]).toBe(1);
        },
      ),
      { numRuns: 200 },
    );
    expect(cluster.open).toEqual([false, false, false]);
    const prove = encodeRequest({ type: "prove", nonce: new Uint8Array(3), barrierId: new Uint8Array(16) });
    expect([...(await cluster.node(2).service.handle(prove, 1))]).toEqual([1, 7, 5]);
  });

  it("never sends a share or the root key in clear text", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    await submit(cluster, 3, 1);
    await submit(cluster, 1, 2);
    const wire = Buffer.concat(cluster.calls.map(({ payload }) => payload));
    for (const secret of [cluster.rootKey, ...cluster.shares])
      expect(wire.includes(Buffer.from(secret.subarray(0, 16)))).toBe(false);
  });

  it("unseals nothing with a recorded message", async () => {
    const cluster = await TestCluster.start(3);
    for (const index of [0, 1, 2]) await submit(cluster, 1, index);
    cluster.node(3).open = false;
    for (const { from, to, payload } of cluster.calls.filter((call) => call.to === 3))
      await cluster.node(to).service.handle(payload, from);
    expect(cluster.node(3).open).toBe(false);
  });

  it("ends after ten minutes, and wipes its shares", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    await submit(cluster, 3, 1);
    cluster.time.advance(CEREMONY_TTL_MS - 1);
    expect(await cluster.node(1).service.status()).toMatchObject({ progress: 2 });
    cluster.time.advance(1);
    expect(await cluster.node(1).service.status()).toMatchObject({ progress: 0 });
    expect(await submit(cluster, 2, 2)).toMatchObject({ progress: 1 });
  });

  it("starts over if another node collects, and the former collector wipes its shares", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    cluster.leader = 3;
    for (const { service } of cluster.nodes.values()) service.collectorChanged();
    expect(await submit(cluster, 2, 1)).toMatchObject({ progress: 1 });
    cluster.leader = 1;
    expect(await cluster.node(1).service.status()).toMatchObject({ progress: 0 });
  });

  it("keeps its shares through an election that the collector wins", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    for (const leader of [undefined, 1]) {
      cluster.leader = leader;
      for (const { service } of cluster.nodes.values()) service.collectorChanged();
    }
    expect(await cluster.node(1).service.status()).toMatchObject({ progress: 1 });
  });

  it("unseals all members if another node leads after the last share", async () => {
    const cluster = await TestCluster.start(3);
    for (const share of [0, 1]) await submit(cluster, 1, share);
    const last = submit(cluster, 1, 2);
    cluster.leader = 3;
    cluster.node(1).service.collectorChanged();
    expect(await last).toMatchObject({ complete: { opened: [1, 2, 3], failed: [] } });
  });

  it("ends if the seal changes, and then accepts only the new shares", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0);
    const old = cluster.share(1);
    await cluster.seal(2);
    expect(await cluster.node(2).service.status()).toMatchObject({ progress: 0 });
    await expect(cluster.node(2).service.submitShare(old, CLIENT)).rejects.toThrow(WrongShareError);
    expect(await submit(cluster, 2, 1)).toMatchObject({ progress: 1 });
  });

  it("loses only the shares of the client that withdraws them, through any node", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0, "192.0.2.1");
    await submit(cluster, 1, 1, "192.0.2.2");
    expect(await cluster.node(3).service.withdrawShares("192.0.2.3")).toMatchObject({ progress: 2 });
    expect(await submit(cluster, 3, 1, "192.0.2.3")).toMatchObject({ progress: 2, duplicate: true });
    expect(await cluster.node(3).service.withdrawShares("192.0.2.3")).toMatchObject({ progress: 2 });
    expect(await cluster.node(3).service.withdrawShares("192.0.2.2")).toMatchObject({ progress: 1 });
    expect(await submit(cluster, 2, 1, "192.0.2.3")).toMatchObject({ progress: 2 });
    await submit(cluster, 2, 2);
    expect(cluster.open).toEqual([true, true, true]);
  });

  it("distinguishes clients on loopback addresses of different nodes", async () => {
    const cluster = await TestCluster.start(3);
    await submit(cluster, 2, 0, "127.0.0.1");
    expect(await cluster.node(3).service.withdrawShares("127.0.0.1")).toMatchObject({ progress: 1 });
    expect(await cluster.node(2).service.withdrawShares("127.0.0.1")).toMatchObject({ progress: 0 });
  });

  it("says what to do if the cluster is not initialised, or the collector does not respond", async () => {
    const cluster = await TestCluster.start(3);
    const share = cluster.share(0);
    cluster.unreachable.add(1);
    await expect(cluster.node(2).service.submitShare(share, CLIENT)).rejects.toThrow(CeremonyUnavailableError);
    await expect(cluster.node(2).service.status()).rejects.toThrow(CeremonyUnavailableError);
    cluster.unreachable.clear();
    cluster.record = undefined;
    for (const node of [1, 2]) {
      await expect(cluster.node(node).service.submitShare(share, CLIENT)).rejects.toThrow(NotInitializedError);
      await expect(cluster.node(node).service.status()).rejects.toThrow(NotInitializedError);
    }
  });

  it("asks to try again on a node that has joined, and has neither a leader nor the seal record yet", async () => {
    const cluster = await TestCluster.start(3);
    const share = cluster.share(0);
    cluster.leader = undefined;
    cluster.record = undefined;
    const { service } = cluster.node(2);
    await expect(service.submitShare(share, CLIENT)).rejects.toThrow(CeremonyUnavailableError);
    await expect(service.withdrawShares(CLIENT)).rejects.toThrow(CeremonyUnavailableError);
  });

  it("accepts the last shares from several nodes at the same time", async () => {
    const cluster = await TestCluster.start(3);
    const outcomes = await Promise.allSettled([submit(cluster, 1, 0), submit(cluster, 2, 1), submit(cluster, 3, 2)]);
    expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "fulfilled"]);
    expect(cluster.open).toEqual([true, true, true]);
  });

  it("accepts a share that arrives while the key is being sent, without needing it", async () => {
    const cluster = await TestCluster.start(3);
    const outcomes = await Promise.all([0, 1, 2, 3, 4].map((index) => submit(cluster, 1, index)));
    expect(outcomes.map(({ index, complete }) => [index, complete?.opened])).toEqual([
      [0, undefined],
      [1, undefined],
      [2, [1, 2, 3]],
      [3, [1, 2, 3]],
      [4, [1, 2, 3]],
    ]);
    expect(await cluster.node(1).service.status()).toMatchObject({ progress: 0 });
  });

  it("keeps no share if no member is sealed, and still reports a wrong one", async () => {
    const cluster = await TestCluster.start(3);
    for (const node of cluster.nodes.values()) node.open = true;
    expect(await submit(cluster, 2, 0)).toMatchObject({ progress: 0, sealed: false, complete: undefined });
    expect(await submit(cluster, 1, 0)).toMatchObject({ progress: 0, duplicate: false });
    await expect(cluster.node(3).service.submitShare(new Uint8Array(33).fill(1), CLIENT)).rejects.toThrow(
      WrongShareError,
    );
    cluster.unreachable.add(3);
    expect(await submit(cluster, 1, 0)).toMatchObject({ progress: 1 });
  });

  it("leaves no timer behind when it is closed", async () => {
    const cluster = await TestCluster.start(1);
    await submit(cluster, 1, 0);
    cluster.node(1).service.close();
    cluster.node(1).service.close();
    expect(await cluster.node(1).service.status()).toMatchObject({ progress: 0 });
  });

  it("uses one method on the network", () => expect(CEREMONY_METHOD).toBe("ceremony"));
});
