/** Sprig's functions on times. */
import { parseNanoseconds } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { parseGoLayout } from "../format/time-layout.ts";
import { Time, timeOf, type World } from "../helpers/time.ts";
import { type Call, type Functions, fn } from "../values/function.ts";
import { JsonNumber, type Value } from "../values/value.ts";
import { integerOf } from "./conversions.ts";

const GO_ZERO_TIME_MS = -62_135_596_800_000;
/** Node needs this long to load the rules of a zone. */
const ZONE_STEPS = 100;
const UNIT_SECONDS = { y: 365 * 86_400, mo: 30 * 86_400, d: 86_400, h: 3600, m: 60, s: 1 };

const DATE_IN_ZONE = fn(["string", "any", "string"], (call: Call<World>, layout, date, zone) => {
  call.budget.spend(ZONE_STEPS);
  return dateOf(call, date).in(zone).format(layout);
});
const DATE_MODIFY = fn(["string", "any"], (_call, duration, date) => shifted(timeOf(date), duration) ?? date);
const MUST_DATE_MODIFY = fn(
  ["string", "any"],
  (_call, duration, date) => shifted(timeOf(date), duration) ?? refuse("the duration is invalid"),
);

export const DATE_FUNCTIONS: Functions<World> = {
  now: fn([], (call: Call<World>) => dateOf(call, null).in("Local")),
  date: fn(["string", "any"], (call: Call<World>, layout, date) => dateOf(call, date).in("Local").format(layout)),
  htmlDate: fn(["any"], (call: Call<World>, date) => dateOf(call, date).in("Local").format("2006-01-02")),
  htmlDateInZone: fn(["any", "string"], (call: Call<World>, date, zone) =>
    DATE_IN_ZONE.run(call, ["2006-01-02", date, zone]),
  ),
  dateInZone: DATE_IN_ZONE,
  date_in_zone: DATE_IN_ZONE,
  dateModify: DATE_MODIFY,
  date_modify: DATE_MODIFY,
  mustDateModify: MUST_DATE_MODIFY,
  must_date_modify: MUST_DATE_MODIFY,
  toDate: fn(["string", "string"], (_call, layout, text) => parsed(text, layout) ?? new Time(GO_ZERO_TIME_MS)),
  mustToDate: fn(
    ["string", "string"],
    (_call, layout, text) => parsed(text, layout) ?? refuse("the text does not fit the layout"),
  ),
  unixEpoch: fn(["any"], (_call, date) => String(Math.floor(timeOf(date).timeMs / 1000))),
  duration: fn(["any"], (_call, value) => durationText(integerOf(value))),
  ago: fn(["any"], (call: Call<World>, date) => durationText(BigInt(Math.round(secondsSince(call, date))))),
  durationRound: fn(["any"], (call: Call<World>, value) => {
    const nanoseconds = typeof value === "string" ? parseNanoseconds(value) : typeof value === "bigint" ? value : 0n;
    const seconds = Math.abs(value instanceof Time ? secondsSince(call, value) : Number(nanoseconds ?? 0n) / 1e9);
    const [name, size] = Object.entries(UNIT_SECONDS).find(([, one]) => seconds > one) ?? ["s", Infinity];
    return `${Math.floor(seconds / size)}${name}`;
  }),
};

function durationText(total: bigint): string {
  const seconds = total < 0 ? -total : total;
  const hours = seconds >= 3600 ? `${seconds / 3600n}h` : "";
  return `${total < 0 ? "-" : ""}${hours}${seconds >= 60 ? `${(seconds / 60n) % 60n}m` : ""}${seconds % 60n}s`;
}

function secondsSince(call: Call<World>, date: Value): number {
  return (call.context.clock.wallMs() - dateOf(call, date).timeMs) / 1000;
}

/** An integer counts seconds since 1970. Any other value that is not a time means now. */
function dateOf({ context }: Call<World>, value: Value): Time {
  if (value instanceof Time) return value;
  const isSeconds = typeof value === "bigint" || value instanceof JsonNumber;
  return new Time(isSeconds ? Number(integerOf(value)) * 1000 : context.clock.wallMs());
}

function shifted(time: Time, duration: string): Time | undefined {
  const nanoseconds = parseNanoseconds(duration);
  return nanoseconds === undefined
    ? undefined
    : new Time(time.timeMs + Number(nanoseconds / 1_000_000n), time.offsetMinutes);
}

function parsed(text: string, layout: string): Time | undefined {
  const time = parseGoLayout(text, layout);
  return time === undefined ? undefined : new Time(time.timeMs, time.offsetMinutes);
}

function refuse(reason: string): never {
  throw new FunctionError(reason);
}
