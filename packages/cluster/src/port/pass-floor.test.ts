import { toNodeId } from "@strongroom/raft";
import { silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import {
  CLUSTER_VERSION_KEY,
  type Command,
  DiskFullError,
  decodeCommand,
  encodeClusterVersion,
  encodeRow,
  isMalformed,
  KEY_KIND,
  makeKey,
  SUPPORTED_VERSION,
} from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import { describe, expect, it } from "vitest";
import { bootstrapTable } from "../replica/recovered.ts";
import { REGISTRATION_SEQUENCE } from "../state/registration.ts";
import { TestKeys } from "../testing/nodes.ts";
import { localChannelPair } from "./channel.ts";
import type { ReplicaToWorker, WorkerToReplica } from "./messages.ts";
import { SharedReadLease } from "./shared-read-lease.ts";
import { WorkerPort } from "./worker-port.ts";
import { WorkerStore } from "./worker-store.ts";

/** A worker with a fake replica: `replica` answers each command. */
async function worker(replica: (command: Command) => ReplicaToWorker): Promise<WorkerStore> {
  const [workerEnd, replicaEnd] = localChannelPair<readonly WorkerToReplica[], readonly ReplicaToWorker[]>(nodeTimers);
  const table = new MemoryTable();
  await bootstrapTable(table, toNodeId(1));
  const version = { revision: { index: 1, position: 0 }, term: 0, value: encodeClusterVersion(SUPPORTED_VERSION) };
  await table.write([{ type: "put", key: CLUSTER_VERSION_KEY, value: encodeRow(version) }]);
  replicaEnd.onMessage((messages) => {
    for (const message of messages) {
      if (message.type !== "propose") continue;
      let at = 0;
      for (const size of message.sizes) {
        const command = decodeCommand(message.packed.slice(at, at + size));
        at += size;
        if (!isMalformed(command)) replicaEnd.post([replica(command)]);
      }
    }
  });
  const readLease = new SharedReadLease().buffer;
  const worker = { nodeId: 1, incarnation: 1, alive: [1], timings: { roundTripMs: 0, patienceMs: 3_000 } };
  replicaEnd.post([{ type: "attached", ...worker, generation: "g", index: 1, readLease }]);
  return WorkerStore.open({
    port: new WorkerPort(workerEnd, { timers: nodeTimers }),
    signer: new TestKeys(),
    clock: nodeClock,
    timers: nodeTimers,
    logger: silentLogger,
    openTable: async () => table,
    onFatal: () => {},
  });
}

const applied = (sequence: number): ReplicaToWorker => ({
  type: "committed",
  sequences: [sequence],
  indices: [1],
  positions: [0],
});

describe("an abandoned proposal", () => {
  it("is settled by an empty command with a higher floor, which follows at once", async () => {
    const seen: { sequence: number; floor: number; mutations: number }[] = [];
    const store = await worker(({ sequence, floor, mutations }) => {
      if (sequence === REGISTRATION_SEQUENCE) return applied(sequence);
      seen.push({ sequence, floor, mutations: mutations.length });
      if (sequence === 1) return { type: "abandoned", sequences: [1] };
      return { type: "not-committed", sequences: [1], reason: "disk-full" };
    });
    const mutations = [
      { kind: "put", key: makeKey(KEY_KIND.barrier, Uint8Array.of(1)), term: 1, value: Uint8Array.of(1) },
    ] as const;
    const written = store.commit({ guards: [], mutations }, { deadlineMs: nodeClock.monotonicMs() + 60_000 });
    await expect(written).rejects.toThrow(DiskFullError);
    expect(seen).toEqual([
      { sequence: 1, floor: 1, mutations: 1 },
      { sequence: 2, floor: 2, mutations: 0 },
    ]);
    await store.close();
  });
});
