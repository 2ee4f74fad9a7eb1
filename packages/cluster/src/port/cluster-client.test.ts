import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { localChannelPair } from "./channel.ts";
import { ClusterClient } from "./cluster-client.ts";
import type { ReplicaToWorker, WorkerToReplica } from "./messages.ts";
import { SharedReadLease } from "./shared-read-lease.ts";
import { WorkerPort } from "./worker-port.ts";

/** The time that a worker of node 1 allows for a call to `to`, whose answer takes four seconds. */
async function allowedMs(to: number, timeoutMs: number): Promise<number | undefined> {
  const time = new VirtualTime();
  const [workerEnd, replicaEnd] = localChannelPair<readonly WorkerToReplica[], readonly ReplicaToWorker[]>(time);
  const client = new ClusterClient({ port: new WorkerPort(workerEnd, { timers: time }), clock: time, timers: time });
  const payload = new Uint8Array(0);
  let allowed: number | undefined;
  replicaEnd.onMessage(([message]) => {
    if (message?.type !== "call") return;
    allowed = message.timeoutMs;
    time.after(4_000, () => replicaEnd.post([{ type: "call-reply", id: message.id, outcome: { ok: true, payload } }]));
  });
  const worker = { nodeId: 1, incarnation: 1, alive: [1], timings: { roundTripMs: 1_000, patienceMs: 7_500 } };
  replicaEnd.post([
    { type: "attached", ...worker, generation: "g", index: 1, readLease: new SharedReadLease().buffer },
  ]);
  await time.advanceUntil(new Promise<void>((resolve) => time.after(1, resolve)));
  await time.advanceUntil(client.call(to, "method", payload, { timeoutMs }));
  return allowed;
}

describe("a call in a cluster of distant nodes", () => {
  it("gets ten round trips, or its own timeout if that is longer", async () => {
    expect(await allowedMs(2, 1_000)).toBe(10_000);
    expect(await allowedMs(2, 30_000)).toBe(30_000);
  });

  it("keeps its timeout if it stays within the node", async () => {
    await expect(allowedMs(1, 1_000)).rejects.toThrow("timed out");
  });
});
