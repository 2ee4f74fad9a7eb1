import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { nextTime, parseSchedule } from "./cron.ts";

const next = (schedule: string, after: string) => {
  const timeMs = nextTime(parseSchedule(schedule), Date.parse(after));
  return timeMs === undefined ? undefined : new Date(timeMs).toISOString();
};

describe("nextTime", () => {
  it.each([
    ["* * * * *", "2030-01-01T00:00:00Z", "2030-01-01T00:01:00.000Z"],
    ["0 0 * * SAT", "2030-01-01T12:00:00Z", "2030-01-05T00:00:00.000Z"],
    ["0 0 * * 7", "2030-01-01T12:00:00Z", "2030-01-06T00:00:00.000Z"],
    ["*/20 9-17 * * mon-fri", "2030-01-04T17:40:00Z", "2030-01-07T09:00:00.000Z"],
    ["5/25 * * * *", "2030-01-01T00:05:00Z", "2030-01-01T00:30:00.000Z"],
    ["30 4 1,15 * 5", "2030-01-01T04:30:00Z", "2030-01-04T04:30:00.000Z"],
    ["0 0 29 feb *", "2096-03-01T00:00:00Z", "2104-02-29T00:00:00.000Z"],
  ])("of %s after %s", (schedule, after, expected) => {
    expect(next(schedule, after)).toBe(expected);
  });

  it("is the first minute that matches", () => {
    const minute = 60_000;
    const times = fc.integer({ min: 0, max: 60 * 24 * 365 * 60 }).map((minutes) => minutes * minute);
    fc.assert(
      fc.property(times, fc.integer({ min: 0, max: 59 }), fc.integer({ min: 0, max: 23 }), (afterMs, m, h) => {
        const found = nextTime(parseSchedule(`${m} ${h} * * *`), afterMs) ?? 0;
        expect(found).toBeGreaterThan(afterMs);
        expect(found - afterMs).toBeLessThanOrEqual(24 * 60 * minute);
        expect([new Date(found).getUTCMinutes(), new Date(found).getUTCHours()]).toEqual([m, h]);
      }),
      { seed: 1 },
    );
  });
});

describe("parseSchedule", () => {
  it.each(["", "* * * *", "* * * * * *", "60 * * * *", "* 24 * * *", "* * 0 * *", "* * * 13 *", "* * * * 8"])(
    "refuses %j",
    (schedule) => {
      expect(() => parseSchedule(schedule)).toThrow("the rotation_schedule is invalid");
    },
  );
  it.each(["*/0 * * * *", "5-1 * * * *", "x * * * *", "1,,2 * * * *", "0 0 31 2 *", "@daily"])(
    "refuses %j, which never comes or is no time",
    (schedule) => {
      expect(() => parseSchedule(schedule)).toThrow("the rotation_schedule is invalid");
    },
  );
});
