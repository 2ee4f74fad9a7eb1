import { StrongroomError } from "@strongroom/runtime";

export type RefusalReason =
  /** The store has no such timeline, or nothing that a restore chooses by itself. */
  | "no timeline"
  | "several timelines"
  | "no backup"
  | "too early"
  | "future"
  /** Nothing proves the state at that time yet. A living cluster may still archive it. */
  | "incomplete"
  | "gap"
  /** The time lies between a branch and the first backup after it. */
  | "branch"
  /** The clocks skipped the time, or showed it twice. */
  | "clock";

/** The store cannot give the moment that was asked for. */
export class MomentRefusedError extends StrongroomError {
  readonly code = "snapshot_refused";
  readonly reason: RefusalReason;
  /** The latest time on the wall before the one asked for that can be restored, if there is one. */
  readonly lastGoodMs: number | undefined;

  constructor(reason: RefusalReason, message: string, lastGoodMs?: number) {
    const advice = lastGoodMs === undefined ? "" : ` The last good time is ${isoTime(lastGoodMs)}: give it as "until".`;
    super(message + advice);
    this.reason = reason;
    this.lastGoodMs = lastGoodMs;
  }
}

export function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
