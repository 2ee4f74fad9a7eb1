/** Divides the time of one call among its attempts, so that a node that hangs leaves time for the others. */
import type { Clock } from "@strongroom/runtime";
import { DOUBT_MS, PROBE_MS } from "./members.ts";
import type { RouteTime } from "./route-time.ts";

/** With several nodes, one attempt may use this part of the remaining time before the next node is tried. */
const TRY_SHARE = 1 / 3;
export const TRY_MS_MIN = 1000;
/**
 * With less than this part of the deadline left, and at most this many milliseconds, another attempt would only hide
 * what the last one reported.
 */
const LAST_TRY_SHARE = 0.2;
const LAST_TRY_MS_MAX = 200;

export interface AttemptTime {
  /** The longest wait without a sign of life. */
  readonly quietMs: number;
  readonly longestMs: number;
  readonly route: RouteTime;
}

interface Limit {
  readonly deadlineMs: number;
  /** The time of the route extends the deadline. */
  readonly isSoft: boolean;
  readonly route: RouteTime;
}

export class CallTime {
  readonly #clock: Clock;
  readonly #limit: Limit;
  readonly #dueMs: number;
  /** The time beyond the deadline in which an attempt may still begin. It is a part of the route's time. */
  #extensionMs = 0;

  constructor(clock: Clock, limit: Limit) {
    this.#clock = clock;
    this.#limit = limit;
    this.#dueMs = clock.monotonicMs() + limit.deadlineMs;
  }

  /** The time in which an attempt may begin. */
  get remainingMs(): number {
    return Math.max(1, this.#dueMs + this.#extensionMs - this.#clock.monotonicMs());
  }

  /** Returns the limits of an attempt that begins now. `given` counts the given nodes, and `usable` those that it may try. */
  ofAttempt({ given, usable }: { readonly given: number; readonly usable: number }): AttemptTime {
    const { deadlineMs, isSoft, route } = this.#limit;
    const { remainingMs } = this;
    const shareMs = Math.max(TRY_MS_MIN, deadlineMs * TRY_SHARE);
    // Members that it has learned must not shorten the time that a client with one address gives a slow call.
    const isAlone = given === 1;
    const aloneMs = usable > 1 ? shareMs + PROBE_MS : remainingMs;
    const quietMs = Math.min(remainingMs, isAlone ? aloneMs : shareMs);
    if (route.ms === 0) return { quietMs, longestMs: isAlone ? remainingMs : quietMs, route };
    return { quietMs, longestMs: remainingMs + (isSoft ? route.ms - this.#extensionMs : 0), route };
  }

  /** Notes that an attempt has left a silent node. The longer wait for a credential must not use up the time for the others. */
  leftSilentNode({ usable }: { readonly usable: number }): void {
    const { isSoft, route } = this.#limit;
    if (route.creates && isSoft && usable > 1) this.#extensionMs = DOUBT_MS;
  }

  hasRoomAfter(pauseMs: number): boolean {
    const neededMs = pauseMs + Math.min(LAST_TRY_MS_MAX, this.#limit.deadlineMs * LAST_TRY_SHARE);
    return this.#clock.monotonicMs() + neededMs < this.#dueMs + this.#extensionMs;
  }
}
