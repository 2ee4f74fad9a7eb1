/**
 * The hold of a restored cluster: the leader changes nothing in other systems by itself, until an operator releases it.
 * The restore writes the row, so no state of the cluster is older than the hold, and a local read never misses it.
 */
import type { Gauge, Logger, Metrics } from "@strongroom/runtime";
import { decodeRelease, HOLD_KEY, RELEASE_KEY, type Release, type Transaction } from "@strongroom/storage";
import { holdGauge } from "./background-metrics.ts";
import type { BackgroundTask } from "./background-work.ts";
import type { LeaderStore } from "./leader-store.ts";

/** Reads without a guard: a release that overtakes the transaction only delays the work until the next pass. */
export function isHeld(tx: Transaction): boolean {
  return tx.peek(HOLD_KEY) !== undefined;
}

/** Returns the last release of a hold, of this cluster or of one that it descends from. */
export function releaseOf(tx: Transaction): Release | undefined {
  const row = tx.peek(RELEASE_KEY);
  return row && decodeRelease(row.value);
}

/** True if this cluster, or one that it descends from, was released as a test copy. That is never undone. */
export function isTestCopy(tx: Transaction): boolean {
  return releaseOf(tx)?.role === "copy";
}

/** True if this cluster was restored, and has not taken the place of the original. */
export function isCopy(tx: Transaction): boolean {
  return isHeld(tx) || isTestCopy(tx);
}

/** Reports the hold in the leader's metrics and log. */
export class HoldReporter implements BackgroundTask {
  readonly name = "hold";
  readonly everyMs = 1_000;
  readonly #logger: Logger;
  readonly #gauge: Gauge;
  #wasHeld = false;

  constructor({ logger, metrics }: { readonly logger: Logger; readonly metrics: Metrics }) {
    this.#logger = logger;
    this.#gauge = holdGauge(metrics);
  }

  async run(store: LeaderStore): Promise<void> {
    const held = await store.readLocally(isHeld);
    this.#gauge.set(held ? 1 : 0);
    if (held === this.#wasHeld) return;
    this.#wasHeld = held;
    if (held) this.#logger.warn("this restored cluster holds its revocations and jobs; see operator raft hold status");
    else this.#logger.info("the hold was released");
  }

  standBy(): void {
    this.#wasHeld = false;
    this.#gauge.set(0);
  }
}
