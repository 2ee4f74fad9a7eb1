/** Schedules of cron with five fields (minute, hour, day, month, weekday), in UTC. */
import { DAY_MS, HOUR_MS, LogicalError, MINUTE_MS } from "@strongroom/runtime";

/** The allowed values of each field. */
export interface Schedule {
  readonly minutes: ReadonlySet<number>;
  readonly hours: ReadonlySet<number>;
  readonly days: ReadonlySet<number>;
  /** From 1. */
  readonly months: ReadonlySet<number>;
  /** From 0, Sunday. */
  readonly weekdays: ReadonlySet<number>;
  /** If both the day and the weekday are restricted, one of them is enough. */
  readonly eitherDay: boolean;
}

const MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const WEEKDAYS = "sun mon tue wed thu fri sat".split(" ");
/** Two leap days are at most eight years apart. */
const SEARCHED_DAYS = 366 * 9;

/** Parses a cron schedule. Throws `LogicalError` for an invalid schedule, or one that never comes. */
export function parseSchedule(text: string): Schedule {
  const [minute = "", hour = "", day = "", month = "", weekday = "", ...others] = text
    .trim()
    .toLowerCase()
    .split(/\s+/);
  if (weekday === "" || others.length > 0) throw invalid("it must have five fields");
  const schedule = {
    minutes: parseField(minute, { from: 0, to: 59 }),
    hours: parseField(hour, { from: 0, to: 23 }),
    days: parseField(day, { from: 1, to: 31 }),
    months: parseField(month, { from: 1, to: 12, names: MONTHS }),
    // 7 is another name of Sunday.
    weekdays: new Set([...parseField(weekday, { from: 0, to: 7, names: WEEKDAYS })].map((value) => value % 7)),
    eitherDay: !/^[*?]/.test(day) && !/^[*?]/.test(weekday),
  };
  if (nextTime(schedule, 0) === undefined) throw invalid("no date matches it");
  return schedule;
}

/** The first matching minute after a time, in milliseconds since 1970. */
export function nextTime(schedule: Schedule, afterMs: number): number | undefined {
  const firstMs = (Math.floor(afterMs / MINUTE_MS) + 1) * MINUTE_MS;
  const startMs = Math.floor(firstMs / DAY_MS) * DAY_MS;
  for (let day = 0; day < SEARCHED_DAYS; day++) {
    const dayMs = startMs + day * DAY_MS;
    if (!matchesDay(schedule, new Date(dayMs))) continue;
    for (const hour of schedule.hours) {
      for (const minute of schedule.minutes) {
        const timeMs = dayMs + hour * HOUR_MS + minute * MINUTE_MS;
        if (timeMs >= firstMs) return timeMs;
      }
    }
  }
  return undefined;
}

function matchesDay({ days, months, weekdays, eitherDay }: Schedule, date: Date): boolean {
  if (!months.has(date.getUTCMonth() + 1)) return false;
  const byDay = days.has(date.getUTCDate());
  const byWeekday = weekdays.has(date.getUTCDay());
  return eitherDay ? byDay || byWeekday : byDay && byWeekday;
}

interface Range {
  readonly from: number;
  readonly to: number;
  /** Of the values from `from` on. */
  readonly names?: readonly string[];
}

/** The values in ascending order. */
function parseField(text: string, range: Range): ReadonlySet<number> {
  const values = new Set<number>();
  for (const part of text.split(",")) {
    const [, any, first = "", last, step] = /^(?:([*?])|(\w+)(?:-(\w+))?)(?:\/(\d+))?$/.exec(part) ?? [];
    const from = any === undefined ? fieldValue(first, range) : range.from;
    // A single value with a step is the start of the range.
    const end = last === undefined && step === undefined ? from : range.to;
    const to = any !== undefined ? range.to : last === undefined ? end : fieldValue(last, range);
    const every = step === undefined ? 1 : Number(step);
    if (to < from || every === 0) throw invalid("it has an empty range");
    for (let value = from; value <= to; value += every) values.add(value);
  }
  return new Set([...values].sort((a, b) => a - b));
}

function fieldValue(text: string, { from, to, names }: Range): number {
  const named = names?.indexOf(text) ?? -1;
  const value = named >= 0 ? named + from : /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (value >= from && value <= to) return value;
  throw invalid("it has a value that its field does not allow");
}

function invalid(reason: string): LogicalError {
  return new LogicalError("invalid_field", `the rotation_schedule is invalid: ${reason}`);
}
