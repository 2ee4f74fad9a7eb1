/** What a schedule's row says about the cluster's own drills. All times are in log time. */
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@strongroom/runtime";

export interface DrillState {
  /** The start of the first drill in this store. */
  readonly firstMs: number;
  /** The start of the last one. */
  readonly startMs: number;
  /** Absent while it runs, and if its leader has died. */
  readonly endMs?: number | undefined;
  /** The start of the last one that has passed. */
  readonly passedMs?: number | undefined;
  /** The number of drills that have failed since, and the last one's reason. */
  readonly failures: number;
  readonly error: string;
}

/** The members of a schedule that concern its drills. */
interface Drilled {
  readonly createdMs: number;
  readonly drill?: DrillState | undefined;
  readonly verified?: { readonly startMs: number };
}

export const DRILL_LIMIT_MS: number = 6 * HOUR_MS;

export function runningDrill({ drill }: Drilled, nowMs: number): DrillState | undefined {
  return drill !== undefined && drill.endMs === undefined && nowMs < drill.startMs + DRILL_LIMIT_MS ? drill : undefined;
}

/** A failed drill is repeated soon, since a file may have been replaced under it. Then it waits for a new backup, or an hour. */
export function drillDueMs({ createdMs, drill, verified }: Drilled): number {
  if (drill === undefined) return createdMs + MINUTE_MS;
  const { startMs, endMs, failures } = drill;
  // The drill itself may have ended its leader.
  if (endMs === undefined) return startMs + HOUR_MS;
  if (failures === 0) return startMs + DAY_MS;
  return endMs + (failures === 1 || (verified?.startMs ?? 0) > startMs ? MINUTE_MS : HOUR_MS);
}

/** The time since the last drill that has passed, or since the first attempt. It is 0 before that. */
export function drillAgeSeconds({ drill }: Drilled, nowMs: number): number {
  return drill === undefined ? 0 : Math.max(0, Math.floor((nowMs - (drill.passedMs ?? drill.firstMs)) / 1000));
}
