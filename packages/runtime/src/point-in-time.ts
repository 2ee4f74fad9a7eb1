/** Reads a point in time as operators give it, for options such as `-since` and `-until`. */
import { parseDurationMs } from "./duration.ts";

/** Completes "… takes" in a message. */
export const TIME_FORMS = "a duration such as 24h, a date such as 2026-01-02, or a time such as 2026-01-02T15:04:05Z";

const DATE = /^\d{4}-\d\d-\d\d$/;
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:\d\d)$/;
const LAST_TIME_MS = Date.UTC(9999, 0);

/**
 * Returns milliseconds since 1970 for a date, a time with its zone or, if `nowMs` is given, a duration before that.
 * Returns undefined for any other text.
 */
export function parseTimeMs(text: string, nowMs: number = Number.NaN): number | undefined {
  const agoMs = parseDurationMs(text) ?? Number.NaN;
  const ms = DATE.test(text) || TIME.test(text) ? parseCalendarTime(text) : agoMs >= 0 ? nowMs - agoMs : Number.NaN;
  return ms < LAST_TIME_MS ? Math.max(0, ms) : undefined;
}

/** `Date.parse` alone takes 30 February for a day of March. */
function parseCalendarTime(text: string): number {
  const date = text.slice(0, "2026-01-02".length);
  return new Date(date).getUTCDate() === Number(date.slice(-2)) ? Date.parse(text) : Number.NaN;
}
