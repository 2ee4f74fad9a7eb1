/** Indexes and compresses this node's audit segments. Their thread runs only while there is something to do. */
import { once } from "node:events";
import type { Worker } from "node:worker_threads";
import { type AuditDisk, IndexKeeper, indexKey, type SaltSource } from "@strongroom/audit";
import { startOwnThread } from "@strongroom/os/release";
import type { Clock, Logger, Timers } from "@strongroom/runtime";
import { clusterVersionOf, type ReplicatedStore, Transaction, VERSION_OF } from "@strongroom/storage";

export interface IndexJob {
  readonly directory: string;
  readonly minFreeBytes: number;
  readonly key: Uint8Array;
  /** Undefined for a job that indexes. */
  readonly toCompress: readonly string[] | undefined;
}

export interface AuditIndexesParts {
  readonly disk: AuditDisk & { readonly directory: string };
  readonly barrier: SaltSource;
  readonly store: Pick<ReplicatedStore, "localSnapshot">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The limits of each thread that parses audit records. */
export const RESOURCE_LIMITS = { maxOldGenerationSizeMb: 192, maxYoungGenerationSizeMb: 8 } as const;

export class AuditIndexes {
  readonly #parts: AuditIndexesParts;
  readonly #keeper: IndexKeeper;
  #thread: Worker | undefined;
  #isClosed = false;

  constructor(parts: AuditIndexesParts) {
    this.#parts = parts;
    this.#keeper = new IndexKeeper({
      ...parts,
      keys: parts.barrier,
      index: () => this.#run(undefined),
      compress: (names) => this.#compress(names),
    });
  }

  /** Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#keeper.close();
    void this.#thread?.terminate();
  }

  /** Until all members are upgraded, a node may return to the previous release, which reads only plain segments. */
  async #compress(names: readonly string[]): Promise<boolean> {
    if (!this.#isUpgraded()) return false;
    await this.#run(names);
    return true;
  }

  #isUpgraded(): boolean {
    using snapshot = this.#parts.store.localSnapshot();
    return clusterVersionOf(new Transaction(snapshot)) >= VERSION_OF.compressedAudit;
  }

  async #run(toCompress: IndexJob["toCompress"]): Promise<void> {
    if (this.#isClosed) return;
    const { disk, barrier } = this.#parts;
    const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
    const job: IndexJob = {
      directory: disk.directory,
      minFreeBytes: disk.level().lowBytes,
      key: indexKey(barrier),
      toCompress,
    };
    try {
      this.#thread = startOwnThread(new URL(`../threads/audit-index-thread.${extension}`, import.meta.url), {
        name: "audit index",
        workerData: job,
        resourceLimits: RESOURCE_LIMITS,
      });
      await once(this.#thread, "exit");
    } finally {
      this.#thread = undefined;
      job.key.fill(0);
    }
  }
}
