/** When a credential is rotated: after a period, or at the times of a cron schedule. */
import { nextTime, parseSchedule } from "./cron.ts";
import { refusedField } from "./errors.ts";

export interface RotationTimes {
  /** 0 if there is a schedule, or no rotation. */
  readonly periodSeconds: number;
  /** "" if there is a period, or no rotation. */
  readonly schedule: string;
  /** How long after its time a scheduled rotation may begin; 0: at any time. */
  readonly windowSeconds: number;
}

export const MIN_ROTATION_SECONDS = 5;

/** Returns `before` with the values that a request gives. A period replaces a schedule, and the reverse. Throws `LogicalError`. */
export function changedTimes(
  before: RotationTimes,
  given: { readonly [K in keyof RotationTimes]: RotationTimes[K] | undefined },
): RotationTimes {
  const periodSeconds = given.periodSeconds ?? (given.schedule ? 0 : before.periodSeconds);
  const schedule = given.schedule ?? (given.periodSeconds ? "" : before.schedule);
  const windowSeconds = given.windowSeconds ?? (schedule === "" ? 0 : before.windowSeconds);
  if (periodSeconds !== 0 && schedule !== "")
    throw refusedField("rotation_period and rotation_schedule exclude each other");
  if (periodSeconds !== 0 && periodSeconds < MIN_ROTATION_SECONDS)
    throw refusedField(`rotation_period must be ${MIN_ROTATION_SECONDS} seconds or more`);
  if (schedule !== "") parseSchedule(schedule);
  else if (windowSeconds !== 0) throw refusedField("rotation_window needs a rotation_schedule");
  return { periodSeconds, schedule, windowSeconds };
}

/** Returns the time of the first rotation after `sinceMs`, or Infinity. It may be in the past, unless its window has closed. */
export function nextRotationAfter(
  { periodSeconds, schedule, windowSeconds }: RotationTimes,
  { sinceMs, nowMs }: { readonly sinceMs: number; readonly nowMs: number },
): number {
  if (schedule === "") return periodSeconds === 0 ? Infinity : sinceMs + periodSeconds * 1000;
  const openMs = windowSeconds === 0 ? 0 : nowMs - windowSeconds * 1000;
  return nextTime(parseSchedule(schedule), Math.max(sinceMs, openMs)) ?? Infinity;
}
