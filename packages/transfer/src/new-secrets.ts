/** Collects the secrets that a target does not have yet, so that one request can write many. */
import { nodeClock } from "@strongroom/runtime/node";
import { BATCH_WRITES } from "./batch-writer.ts";
import type { Secret } from "./items.ts";

/** Keeps a batch well below the limit of a request, and bounds the memory. */
const BATCH_LENGTH = 1024 * 1024;
/** A slow source must not keep secrets waiting, since an interrupted transfer would have to read them again. */
const WAIT_MS = 500;

export class NewSecrets {
  readonly #write: (secrets: readonly Secret[]) => Promise<void>;
  #waiting: Secret[] = [];
  #length = 0;
  #sinceMs = 0;
  #written: Promise<void> = Promise.resolve();

  /** `write` gets one batch at a time. */
  constructor(write: (secrets: readonly Secret[]) => Promise<void>) {
    this.#write = write;
  }

  /** Waits for the write if the secret completes a batch. */
  async add(secret: Secret): Promise<void> {
    const nowMs = nodeClock.monotonicMs();
    if (this.#waiting.push(secret) === 1) this.#sinceMs = nowMs;
    this.#length += JSON.stringify(secret).length;
    const isFull = this.#waiting.length >= BATCH_WRITES || this.#length >= BATCH_LENGTH;
    if (isFull || nowMs - this.#sinceMs >= WAIT_MS) await this.flush();
  }

  /** Resolves when all secrets that were added are written. */
  flush(): Promise<void> {
    const secrets = this.#waiting;
    this.#waiting = [];
    this.#length = 0;
    this.#written = this.#written.then(() => this.#write(secrets));
    return this.#written;
  }
}
