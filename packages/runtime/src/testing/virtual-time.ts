import { setImmediate as nextTurn } from "node:timers/promises";
import type { Clock } from "../clock.ts";
import type { Cancel, Timers } from "../timers.ts";

interface Alarm {
  readonly atMs: number;
  readonly callback: () => void;
}

/**
 * A clock with timers that moves only when told. Callbacks due at the same time run in the order of their registration.
 */
export class VirtualTime implements Clock, Timers {
  #nowMs = 0;
  #wallOffsetMs: number;
  /** The next one to run is the last. */
  readonly #alarms: Alarm[] = [];

  constructor(wallStartMs: number = Date.UTC(2030, 0, 1)) {
    this.#wallOffsetMs = wallStartMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs + this.#wallOffsetMs;
  }

  /** Shifts the wall clock by `deltaMs`, as an operator or a wrong time server would. */
  jumpWall(deltaMs: number): void {
    this.#wallOffsetMs += deltaMs;
  }

  after(delayMs: number, callback: () => void): Cancel {
    const alarm = { atMs: this.#nowMs + Math.max(0, delayMs), callback };
    const alarms = this.#alarms;
    let at = alarms.length;
    for (; at > 0 && (alarms[at - 1] as Alarm).atMs <= alarm.atMs; at--) alarms[at] = alarms[at - 1] as Alarm;
    alarms[at] = alarm;
    return () => {
      const found = alarms.lastIndexOf(alarm);
      if (found >= 0) alarms.splice(found, 1);
    };
  }

  every(intervalMs: number, callback: () => void): Cancel {
    let cancel: Cancel = () => {};
    const again = () => {
      cancel = this.after(intervalMs, again);
      callback();
    };
    cancel = this.after(intervalMs, again);
    return () => cancel();
  }

  immediate(callback: () => void): Cancel {
    return this.after(0, callback);
  }

  /** Advances by `durationMs` and runs the callbacks that become due. */
  advance(durationMs: number): void {
    const endMs = this.#nowMs + durationMs;
    while (this.step(endMs));
    this.#nowMs = endMs;
  }

  /**
   * Advances by `durationMs` as if the process had been paused: each callback that is due by then runs once. Use it for
   * days, in which `advance` would run a node's periodic checks a million times.
   */
  skip(durationMs: number): void {
    this.#nowMs += durationMs;
    this.advance(0);
  }

  /** Advances to the next callback and runs it. Returns false, and stays, if none is due by the monotonic time `endMs`. */
  step(endMs: number): boolean {
    const next = this.#alarms.at(-1);
    if (next === undefined || next.atMs > endMs) return false;
    this.#alarms.pop();
    this.#nowMs = Math.max(this.#nowMs, next.atMs);
    next.callback();
    return true;
  }

  /** Advances by a millisecond in each turn of the event loop, until `work` has settled. */
  async advanceUntil<T>(work: Promise<T>): Promise<T> {
    const pending = Symbol("pending");
    while ((await Promise.race([work, nextTurn(pending)])) === pending) this.advance(1);
    return work;
  }
}
