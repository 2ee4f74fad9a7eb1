/** Attaches workers to a replica, and passes each of their messages to the part that handles it. */

import type { NodeId } from "@strongroom/raft";
import { NO_BYTES } from "@strongroom/runtime";
import type { ClusterTimings } from "@strongroom/storage";
import type { WorkerToReplica } from "../port/messages.ts";
import type { Instant } from "../state/log-clock.ts";
import type { Control } from "./control.ts";
import type { Leadership } from "./leadership.ts";
import type { Proposals } from "./proposals.ts";
import type { Reads } from "./reads.ts";
import type { StorageDriver } from "./storage-driver.ts";
import type { TimeKeeper } from "./time-keeper.ts";
import type { WorkerRegistry } from "./worker-registry.ts";

export interface WorkerInputParts {
  readonly id: NodeId;
  readonly timings: ClusterTimings;
  readonly workers: WorkerRegistry;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly control: Control;
  readonly storage: StorageDriver;
  readonly time: TimeKeeper;
  readonly leadership: Leadership;
  /** Peers must get this node's status at once. */
  readonly onStatusChange: () => void;
}

export class WorkerInput {
  readonly #parts: WorkerInputParts;

  constructor(parts: WorkerInputParts) {
    this.#parts = parts;
  }

  attach(worker: number, incarnation: number, now: Instant): void {
    const { id: nodeId, timings, workers, proposals, reads, storage, time, leadership } = this.#parts;
    const alive = [...proposals.tracker.incarnations(), incarnation];
    proposals.tracker.addWorker(worker, incarnation);
    const { generation, written } = storage;
    const { index } = written;
    const readLease = reads.holder.shared.buffer;
    const attached = { type: "attached", incarnation, alive, nodeId, generation, index, readLease, timings } as const;
    const applied = { type: "applied", index, keys: NO_BYTES } as const;
    workers.add(worker, incarnation, [attached, time.message(now), leadership.message(), applied]);
  }

  detach(worker: number): void {
    const { workers, proposals, reads, control } = this.#parts;
    workers.remove(worker);
    proposals.tracker.removeWorker(worker);
    reads.rounds.removeWorker(worker);
    control.workerGone(worker);
  }

  /** Ignores the message of a worker that is gone. */
  handle(worker: number, message: WorkerToReplica, now: Instant): void {
    const { workers, proposals, reads, control, onStatusChange } = this.#parts;
    const incarnation = workers.incarnationOf(worker);
    if (incarnation === undefined) return;
    switch (message.type) {
      case "propose":
      case "propose-membership":
        proposals.fromWorker(incarnation, message, now.monotonicMs);
        return;
      case "read":
        reads.fromWorker({ worker, id: message.id, isFallback: message.isFallback }, now.monotonicMs);
        return;
      case "watching":
        // The end of a watch can wait for the next regular status.
        if (control.watching(worker, message.isWatching)) onStatusChange();
        return;
      case "control":
        workers.post(worker, {
          type: "control-reply",
          id: message.id,
          reply: control.answer(worker, message.request, now),
        });
        if (message.request.type === "authenticator") onStatusChange();
        return;
      case "generation-opened":
      case "damage-met":
      case "call":
      case "serve":
      case "served":
        // Handled by the shell: files and the control plane.
        return;
    }
  }
}
