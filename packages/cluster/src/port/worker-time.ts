/** The log time in a worker: the replica's latest report plus the time since then by this thread's monotonic clock. */
import type { Clock } from "@strongroom/runtime";
import { type Instant, SKEW_LIMIT_MS } from "../state/log-clock.ts";
import type { LimitedWait } from "./limited-wait.ts";
import type { ReplicaToWorker } from "./messages.ts";

interface Report extends Instant {
  readonly logTimeMs: number;
  readonly aheadMs: number;
}

export class WorkerTime {
  readonly #clock: Clock;
  #report: Report | undefined;
  #latestMs = 0;
  readonly #waiting: ((error: Error | undefined) => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  hear({ logTimeMs, aheadMs }: Extract<ReplicaToWorker, { type: "time" }>): void {
    if (logTimeMs === 0) {
      this.#report = undefined;
      return;
    }
    this.#report = {
      logTimeMs,
      aheadMs,
      monotonicMs: this.#clock.monotonicMs(),
      wallMs: this.#clock.wallMs(),
    };
    this.endWaits(undefined);
  }

  /** With an error: the time will not be known soon. */
  endWaits(error: Error | undefined): void {
    for (const notify of this.#waiting.splice(0)) notify(error);
  }

  /** Undefined if the time is known; otherwise resolves when it is, unless the wait that `limit` returns ends first. */
  whenKnown(limit: (reject: (error: unknown) => void) => LimitedWait | undefined): Promise<void> | undefined {
    if (this.isKnown()) return undefined;
    return new Promise((resolve, reject) => {
      const end = limit(reject);
      this.#waiting.push((error) => {
        if (end?.close() !== true) return;
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }

  /** Never moves back. */
  logTimeMs(): number {
    this.#latestMs = Math.max(this.#latestMs, this.#expectedMs());
    return this.#latestMs;
  }

  /** The time that most voters' clocks show; this node's own clock until the replica's first report. */
  presentMs(): number {
    return this.#report === undefined ? Math.floor(this.#clock.wallMs()) : this.#expectedMs() - this.#report.aheadMs;
  }

  /** False before the replica's first report and after the machine slept, which the monotonic clock does not count. */
  isKnown(): boolean {
    if (this.#report === undefined) return false;
    const sleptMs = this.#clock.wallMs() - this.#report.wallMs - (this.#clock.monotonicMs() - this.#report.monotonicMs);
    return sleptMs <= SKEW_LIMIT_MS;
  }

  #expectedMs(): number {
    if (this.#report === undefined) return 0;
    const passedMs = Math.max(0, this.#clock.monotonicMs() - this.#report.monotonicMs);
    return Math.floor(this.#report.logTimeMs + passedMs);
  }
}
