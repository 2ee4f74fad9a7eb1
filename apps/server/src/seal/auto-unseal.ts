/**
 * Unseals this node with the key services as soon as it has an auto seal, and repeats that until it works: a key service
 * may be away when the node starts.
 */
import type { Barrier } from "@strongroom/barrier";
import type { WorkerStore } from "@strongroom/cluster";
import {
  asError,
  backoffMs,
  type Cancel,
  type Gauge,
  type Logger,
  type Metrics,
  type Random,
  type Timers,
} from "@strongroom/runtime";
import { KeyServiceError, type KeyServiceProblem, type KeyServices, type SealRecord } from "@strongroom/seal";
import { SEAL_RECORD_KEY } from "@strongroom/storage";
import { autoUnsealWaiting } from "./seal-metrics.ts";
import { storedSealRecord } from "./stored-seal-record.ts";

export interface AutoUnsealParts {
  readonly store: Pick<WorkerStore, "clock" | "localSnapshot" | "onInvalidation" | "stateAt">;
  readonly barrier: Pick<Barrier, "sealed">;
  readonly keyServices: Pick<KeyServices, "open">;
  /** Unseals this node; the caller wipes the bytes. */
  readonly open: (rootKey: Uint8Array) => Promise<void>;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

const SNAPSHOT_TIMEOUT_MS = 60_000;
const BACKOFF = { minMs: 500, maxMs: 30_000 } as const;

/** For clients without a token, if the error has no summary. The log has the service's own words. */
const PROBLEMS: Readonly<Record<KeyServiceProblem, string>> = {
  unreachable: "the key service does not answer",
  denied: "the key service rejects this node's credentials",
  wrong_key: "the key service cannot decrypt with its key",
  misconfigured: "the seal in this node's configuration is incomplete",
};

export class AutoUnseal {
  readonly #parts: AutoUnsealParts;
  readonly #waiting: Gauge;
  #problem: string | undefined;
  #closed = false;
  #wake: () => void = () => {};

  constructor(parts: AutoUnsealParts) {
    this.#parts = parts;
    this.#waiting = autoUnsealWaiting(parts.metrics);
    this.#waiting.set(0);
  }

  /** The reason why this node is still sealed, or undefined. */
  get problem(): string | undefined {
    return this.#parts.barrier.sealed ? this.#problem : undefined;
  }

  /** Resolves when the node is unsealed, by this or by custodians, or when this is closed. Never rejects. */
  async run(): Promise<void> {
    const { store, barrier, logger } = this.#parts;
    const isSealRecord = (key: Uint8Array): boolean => key.length === 1 && key[0] === SEAL_RECORD_KEY[0];
    const unsubscribe = store.onInvalidation((event) => {
      if (event.type === "all" || event.keys.some(isSealRecord)) void this.#wakeAt(event.index);
    });
    let failures = 0;
    while (!this.#closed && barrier.sealed) {
      const record = storedSealRecord(store);
      if (record?.type !== "auto") {
        await this.#pause(undefined);
        continue;
      }
      try {
        await this.#open(record);
      } catch (thrown) {
        const error = asError(thrown);
        this.#problem = error instanceof KeyServiceError ? error.summary || PROBLEMS[error.problem] : error.message;
        this.#waiting.set(1);
        const pauseMs = backoffMs(this.#parts, { ...BACKOFF, failures: failures++ });
        logger.warn("this node is sealed and cannot unseal itself; trying again", {
          reason: error.message,
          inSeconds: pauseMs / 1000,
        });
        await this.#pause(pauseMs);
      }
    }
    this.#waiting.set(0);
    unsubscribe();
  }

  close(): void {
    this.#closed = true;
    this.#wake();
  }

  async #open(record: SealRecord): Promise<void> {
    const { keyServices, open, logger } = this.#parts;
    const { unsealKey, rootKey, openedBy } = await keyServices.open(record);
    unsealKey.wipe();
    try {
      await open(rootKey.expose());
      logger.info("this node was unsealed by a key service", { seal: openedBy });
    } finally {
      rootKey.wipe();
    }
  }

  /** While a node applies many entries, as after a crash, its snapshots show a change later than the invalidation. */
  async #wakeAt(index: number): Promise<void> {
    const { store } = this.#parts;
    const deadlineMs = store.clock.monotonicMs() + SNAPSHOT_TIMEOUT_MS;
    (await store.stateAt(index, { deadlineMs }).catch(() => undefined))?.close();
    this.#wake();
  }

  /** Waits for `durationMs`, or for a change of the seal record. */
  #pause(durationMs: number | undefined): Promise<void> {
    return new Promise((resolve) => {
      let cancel: Cancel = () => {};
      this.#wake = () => {
        cancel();
        resolve();
      };
      if (durationMs !== undefined) cancel = this.#parts.timers.after(durationMs, resolve);
    });
  }
}
