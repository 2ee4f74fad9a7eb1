import { describe, expect, it } from "vitest";
import {
  CeremonyRefusedError,
  CeremonyUnavailableError,
  InvalidShareError,
  SealConfigError,
  WrongShareError,
} from "../errors.ts";
import { openShares } from "../open-seal.ts";
import { decodeSealRecord } from "../seal-record.ts";
import type { SealConfig } from "../shamir.ts";
import { TestCluster } from "../testing/test-cluster.ts";
import { createTestKeyWrap } from "../testing/test-key-wrap.ts";
import type { RekeyPhase } from "./ceremony-messages.ts";
import type { CeremonyService } from "./ceremony-service.ts";
import { sealIdOf } from "./rekey-answer.ts";
import { CEREMONY_TTL_MS } from "./unseal-ceremony.ts";

const NEW_SEAL = { shares: 4, threshold: 2 };

const begin = ({ operations }: CeremonyService, seal: SealConfig, verify: boolean) =>
  operations.beginRekey({ ...seal, verify, pgpKeys: [], backup: false, labels: [] });

/** Three unsealed nodes. */
async function openCluster(): Promise<TestCluster> {
  const cluster = await TestCluster.start(3);
  for (const node of cluster.nodes.values()) node.open = true;
  return cluster;
}

async function give(cluster: TestCluster, node: number, phase: RekeyPhase, share: Uint8Array) {
  const { service } = cluster.node(node);
  const status = await service.operations.rekeyStatus();
  const nonce = phase === "approve" ? status.nonce : status.verificationNonce;
  return service.operations.giveRekeyShare(phase, nonce, share);
}

/** Approves with three shares given to three nodes. The last reply has the new shares. */
async function approve(cluster: TestCluster, lastNode = 3) {
  await give(cluster, 1, "approve", cluster.share(0));
  await give(cluster, 2, "approve", cluster.share(1));
  return give(cluster, lastNode, "approve", cluster.share(2));
}

/** Starts all nodes again, submits the shares, and returns whether each node has opened. */
async function openedAfterRestart(cluster: TestCluster, shares: readonly Uint8Array[], bootCounter: number) {
  for (const id of [1, 2, 3]) cluster.nodes.set(id, cluster.startNode(id, bootCounter));
  const { service } = cluster.node(3);
  for (const share of shares) await service.submitShare(share, "192.0.2.1").catch(() => undefined);
  return cluster.open;
}

describe("rekey", () => {
  it("replaces the seal only after enough new shares were verified, and sends the new root key to every unsealed member first", async () => {
    const cluster = await openCluster();
    const before = { record: cluster.record, rootKey: cluster.rootKey };
    await begin(cluster.node(2).service, NEW_SEAL, true);
    const made = await approve(cluster);
    expect(made).toMatchObject({ outcome: "made", status: { shares: 4, threshold: 2, verify: true } });
    expect(made.shares).toHaveLength(4);
    expect({ record: cluster.record, rootKey: cluster.rootKey }).toEqual(before);
    const [first, second] = made.shares.map((share) => share.expose());
    expect(await give(cluster, 3, "verify", first as Uint8Array)).toMatchObject({ outcome: "collecting" });
    expect(await give(cluster, 2, "verify", second as Uint8Array)).toMatchObject({ outcome: "committed" });
    expect(decodeSealRecord(cluster.record as Uint8Array)).toMatchObject({ shares: 4, threshold: 2, generation: 2 });
    expect(cluster.rootKey).not.toEqual(before.rootKey);
    for (const node of cluster.nodes.values()) expect(node.staged).toEqual(cluster.rootKey);
    expect((await cluster.node(1).service.operations.rekeyStatus()).nonce).toHaveLength(0);
  });

  it("replaces recovery keys, and keeps the key services that unseal the cluster", async () => {
    const cluster = await openCluster();
    await cluster.seal(1, false);
    await begin(cluster.node(1).service, NEW_SEAL, false);
    const made = await approve(cluster);
    expect(made).toMatchObject({ outcome: "committed" });
    const record = decodeSealRecord(cluster.record as Uint8Array);
    expect(record).toMatchObject({ type: "auto", sharesOpen: false, shares: 4, threshold: 2, generation: 2 });
    expect((await cluster.keyServices.open(record)).rootKey.expose()).toEqual(cluster.rootKey);
    const shares = made.shares.slice(0, 2).map((share) => share.expose());
    const keyWrap = createTestKeyWrap(cluster.entropy);
    expect((await openShares(shares, record, keyWrap)).rootKey).toBeUndefined();
  });

  it("invalidates the old shares for the next unsealing, and makes the new ones valid", async () => {
    const cluster = await openCluster();
    const old = cluster.share(0);
    await begin(cluster.node(1).service, NEW_SEAL, false);
    const made = await approve(cluster);
    expect(made.outcome).toBe("committed");
    for (const node of cluster.nodes.values()) node.open = false;
    await expect(cluster.node(1).service.submitShare(old, "192.0.2.1")).rejects.toThrow(WrongShareError);
    const [, second, , fourth] = made.shares.map((share) => share.expose());
    await cluster.node(2).service.submitShare(second as Uint8Array, "192.0.2.1");
    await cluster.node(3).service.submitShare(fourth as Uint8Array, "192.0.2.1");
    expect(cluster.open).toEqual([true, true, true]);
  });

  it("restarts the verification on any node, and discards the shares submitted before", async () => {
    const cluster = await openCluster();
    await begin(cluster.node(1).service, NEW_SEAL, true);
    const made = await approve(cluster);
    const [first, second] = made.shares.map((share) => share.expose());
    await give(cluster, 3, "verify", first as Uint8Array);
    const status = await cluster.node(2).service.operations.restartRekeyVerification();
    expect(status).toMatchObject({ verificationProgress: 0, shares: 4 });
    expect(status.verificationNonce).not.toEqual(made.status.verificationNonce);
    expect(await give(cluster, 3, "verify", second as Uint8Array)).toMatchObject({ outcome: "collecting" });
    expect(await give(cluster, 1, "verify", first as Uint8Array)).toMatchObject({ outcome: "committed" });
  });

  it("restarts no verification while the new seal is being committed", async () => {
    const cluster = await openCluster();
    await begin(cluster.node(1).service, NEW_SEAL, true);
    const [first, second] = (await approve(cluster)).shares.map((share) => share.expose());
    await give(cluster, 3, "verify", first as Uint8Array);
    let answer: unknown;
    cluster.beforeCommit = async () => {
      answer = await cluster
        .node(2)
        .service.operations.restartRekeyVerification()
        .catch((error: unknown) => error);
    };
    expect(await give(cluster, 3, "verify", second as Uint8Array)).toMatchObject({ outcome: "committed" });
    expect(answer).toBeInstanceOf(CeremonyRefusedError);
  });

  it("stores no backup unless one was asked for", async () => {
    const cluster = await openCluster();
    await begin(cluster.node(1).service, NEW_SEAL, false);
    expect([(await approve(cluster)).outcome, cluster.backup]).toEqual(["committed", undefined]);
  });

  it("sends neither shares nor a root key in clear text", async () => {
    const cluster = await openCluster();
    await begin(cluster.node(2).service, NEW_SEAL, false);
    const made = await approve(cluster);
    const wire = Buffer.concat(cluster.calls.map(({ payload }) => payload));
    for (const secret of [cluster.rootKey, ...cluster.shares, ...made.shares.map((share) => share.expose())]) {
      expect(wire.includes(Buffer.from(secret.subarray(0, 16)))).toBe(false);
    }
  });

  it("reports a wrong share, counts a repeated one once, and accepts none with another nonce", async () => {
    const cluster = await openCluster();
    await begin(cluster.node(1).service, NEW_SEAL, true);
    const wrong = cluster.share(1).map((byte, i) => (i === 5 ? byte ^ 1 : byte));
    await expect(give(cluster, 2, "approve", wrong)).rejects.toThrow(WrongShareError);
    await expect(give(cluster, 1, "approve", new Uint8Array(3))).rejects.toThrow(InvalidShareError);
    await give(cluster, 2, "approve", cluster.share(0));
    expect((await give(cluster, 3, "approve", cluster.share(0))).status.progress).toBe(1);
    for (const node of [1, 2]) {
      const late = cluster
        .node(node)
        .service.operations.giveRekeyShare("approve", new Uint8Array(16), cluster.share(1));
      await expect(late).rejects.toThrow(CeremonyRefusedError);
    }
    await expect(give(cluster, 1, "verify", cluster.share(1))).rejects.toThrow(CeremonyRefusedError);
    expect((await cluster.node(3).service.operations.rekeyStatus()).progress).toBe(1);
  });

  it("refuses a second rekey, an invalid seal, and one on a sealed leader", async () => {
    const cluster = await openCluster();
    const { service } = cluster.node(2);
    await expect(begin(service, { shares: 3, threshold: 4 }, true)).rejects.toThrow(SealConfigError);
    await begin(service, NEW_SEAL, true);
    await expect(begin(cluster.node(1).service, NEW_SEAL, true)).rejects.toThrow(CeremonyRefusedError);
    await service.operations.cancelRekey();
    await expect(service.operations.cancelRekey()).rejects.toThrow(CeremonyRefusedError);
    cluster.node(1).open = false;
    await expect(begin(service, NEW_SEAL, true)).rejects.toThrow(CeremonyRefusedError);
  });

  it("keeps the current shares valid if it is cancelled, times out, or its collector changes, at any step", async () => {
    for (const end of ["cancel", "time", "collector"]) {
      for (const made of [false, true]) {
        const cluster = await openCluster();
        const { record } = cluster;
        await begin(cluster.node(1).service, NEW_SEAL, true);
        if (made) await approve(cluster);
        else await give(cluster, 2, "approve", cluster.share(0));
        if (end === "cancel") await cluster.node(3).service.operations.cancelRekey();
        if (end === "time") cluster.time.advance(CEREMONY_TTL_MS);
        if (end === "collector") {
          cluster.leader = 2;
          for (const { service } of cluster.nodes.values()) service.collectorChanged();
        }
        expect((await cluster.node(3).service.operations.rekeyStatus()).nonce).toHaveLength(0);
        expect(cluster.record).toBe(record);
      }
    }
  });

  it("leaves either the old shares or the new ones valid on every node if its leader dies after any message", async () => {
    const [all, none] = [Array(3).fill(true), Array(3).fill(false)];
    for (let messages = 0; ; messages++) {
      const cluster = await openCluster();
      const before = cluster.record;
      await begin(cluster.node(1).service, NEW_SEAL, true);
      const made = (await approve(cluster)).shares.slice(0, NEW_SEAL.threshold).map((share) => share.expose());
      cluster.dieAfter(messages);
      for (const share of made) await give(cluster, 2, "verify", new Uint8Array(share)).catch(() => undefined);
      cluster.dieAfter(Number.POSITIVE_INFINITY);

      const old = [0, 1, 2].map((i) => cluster.share(i));
      const opened = [await openedAfterRestart(cluster, old, 2), await openedAfterRestart(cluster, made, 3)];
      const isCommitted = cluster.record !== before;
      expect(opened, `after ${messages} messages`).toEqual(isCommitted ? [none, all] : [all, none]);
      if (isCommitted) return expect(messages).toBeGreaterThan(3);
    }
  });

  it("leaves its last answer with the other members if its leader dies after the commit", async () => {
    for (const hasRecoveryKeys of [false, true]) {
      const cluster = await openCluster();
      if (hasRecoveryKeys) await cluster.seal(1, false);
      const { nonce } = await begin(cluster.node(1).service, NEW_SEAL, false);
      cluster.beforeCommit = async () => void cluster.unreachable.add(2).add(3);
      const { shares } = await approve(cluster, 1);
      cluster.unreachable.clear();
      // Node 3 has lost its memory too.
      for (const id of [1, 3]) cluster.nodes.set(id, cluster.startNode(id, 2));
      const state = sealIdOf(decodeSealRecord(cluster.record as Uint8Array));
      const request = { share: cluster.share(2), nonce };
      const repeated = await cluster.node(3).service.operations.findRekeyAnswer(request, [state]);
      expect(repeated?.shares.map((share) => share.expose())).toEqual(shares.map((share) => share.expose()));
    }
  });

  it("does not continue when a former collector leads again", async () => {
    const cluster = await openCluster();
    await begin(cluster.node(1).service, NEW_SEAL, true);
    await approve(cluster);
    for (const leader of [2, 1]) {
      cluster.leader = leader;
      for (const { service } of cluster.nodes.values()) service.collectorChanged();
    }
    expect((await cluster.node(1).service.operations.rekeyStatus()).nonce).toHaveLength(0);
  });

  it("is not shown as running if another node took the lead while the new shares were made", async () => {
    const cluster = await openCluster();
    const { service } = cluster.node(1);
    const { nonce } = await begin(service, NEW_SEAL, true);
    for (const index of [0, 1]) await give(cluster, 1, "approve", cluster.share(index));
    const last = service.operations.giveRekeyShare("approve", nonce, cluster.share(2));
    cluster.leader = 2;
    service.collectorChanged();
    await last;
    cluster.leader = 1;
    expect(await service.operations.running()).toEqual([]);
  });

  it("reports a new seal that the cluster did not commit, and returns no useless share", async () => {
    const cluster = await openCluster();
    const { record } = cluster;
    cluster.commitFails = true;
    await begin(cluster.node(1).service, NEW_SEAL, false);
    await expect(approve(cluster)).rejects.toThrow(CeremonyUnavailableError);
    expect(cluster.record).toBe(record);
    cluster.commitFails = false;
    await begin(cluster.node(1).service, NEW_SEAL, false);
    expect((await approve(cluster)).outcome).toBe("committed");
  });

  it("continues without a member that cannot be reached", async () => {
    const cluster = await openCluster();
    await begin(cluster.node(1).service, NEW_SEAL, false);
    await give(cluster, 1, "approve", cluster.share(0));
    await give(cluster, 2, "approve", cluster.share(1));
    cluster.unreachable.add(3);
    expect((await give(cluster, 2, "approve", cluster.share(2))).outcome).toBe("committed");
    expect(cluster.node(3).staged).toBeUndefined();
  });
});
