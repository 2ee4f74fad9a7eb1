/** Slows long work down: after each slice it rests twice as long, which leaves most of the thread to requests. */
import { type Clock, sleep, type Timers } from "@strongroom/runtime";

const SLICE_MS = 10;
const LONGEST_REST_MS = 100;

interface PaceParts {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after">;
}

export class Pace {
  readonly #parts: PaceParts;
  readonly #signal: AbortSignal;
  #sliceAtMs: number;

  constructor(parts: PaceParts, signal: AbortSignal) {
    this.#parts = parts;
    this.#signal = signal;
    this.#sliceAtMs = parts.clock.monotonicMs();
  }

  /** Rests if the slice is over. Throws the reason of the signal. */
  async step(): Promise<void> {
    const { clock, timers } = this.#parts;
    const spentMs = clock.monotonicMs() - this.#sliceAtMs;
    if (spentMs >= SLICE_MS) {
      await sleep(timers, Math.min(LONGEST_REST_MS, 2 * spentMs), this.#signal);
      this.#sliceAtMs = clock.monotonicMs();
    }
    this.#signal.throwIfAborted();
  }

  /** Makes a step after each chunk. */
  async *over(
    chunks: AsyncIterable<Uint8Array>,
    hash?: { update(bytes: Uint8Array): unknown },
  ): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      hash?.update(chunk);
      yield chunk;
      await this.step();
    }
  }
}
