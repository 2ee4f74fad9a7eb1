/**
 * Deletes the rows of expired idempotency keys, in commands of limited size. The rows' keys begin with the minute, so
 * old ones form a range at the front.
 */
import type { Barrier } from "@strongroom/barrier";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { rangePages } from "../common/pages.ts";
import { raiseFence } from "./idempotency.ts";
import { bucketOf, minuteOfKey, olderThan } from "./idempotency-key.ts";

/** Twice as long as an idempotency key can be used. */
const ROW_LIFE_MINUTES = 20;
const ROWS_PER_COMMAND = 512;
/**
 * Clocks that jumped ahead may soon be set back, and a sweep by them would block the writes of clients with correct
 * clocks. So the first pass of a new leader only records the time, and a jump between two passes delays the next ones.
 */
const LEAP_MS = 60_000;
const PAUSE_AFTER_LEAP_MS = 10 * 60_000;

export class IdempotencySweeper implements BackgroundTask {
  readonly name = "request-id-sweep";
  readonly everyMs = 30_000;
  readonly #barrier: Barrier;
  #last: { readonly presentMs: number; readonly monotonicMs: number } | undefined;
  #pausedUntilMs = 0;

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** The next leadership of this node starts over. */
  standBy(): void {
    this.#last = undefined;
  }

  /** Deletes everything that is old now. */
  async run(store: LeaderStore): Promise<void> {
    const presentMs = store.presentMs();
    if (this.#isPaused(presentMs, store.monotonicMs())) return;
    const range = olderThan(ROW_LIFE_MINUTES, presentMs);
    if (range === undefined) return;
    // A row that an old state shows in the range can only have been deleted since.
    for await (const rows of rangePages(range, (rest) => store.localRows(rest, ROWS_PER_COMMAND))) {
      const buckets = new Set(rows.map(({ key }) => bucketOf(minuteOfKey(key))));
      await store.write((tx) => {
        for (const bucket of buckets) raiseFence(tx, this.#barrier, bucket);
        for (const { key } of rows) tx.delete(key);
      });
    }
  }

  #isPaused(presentMs: number, monotonicMs: number): boolean {
    const last = this.#last;
    this.#last = { presentMs, monotonicMs };
    if (last === undefined) return true;
    const leaptMs = presentMs - last.presentMs - (monotonicMs - last.monotonicMs);
    if (leaptMs > LEAP_MS) this.#pausedUntilMs = monotonicMs + PAUSE_AFTER_LEAP_MS;
    return monotonicMs < this.#pausedUntilMs;
  }
}
