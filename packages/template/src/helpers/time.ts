/** Go's `time.Time`, to the millisecond. */
import type { Clock, Entropy } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { formatGoLayout } from "../format/time-layout.ts";
import { type Functions, fn, StructWithMethods } from "../values/function.ts";
import type { Value } from "../values/value.ts";

/** The context that the functions of Sprig and consul-template need. */
export interface World {
  readonly clock: Clock;
  readonly entropy: Entropy;
}

export const RFC_3339 = "2006-01-02T15:04:05Z07:00";

export class Time extends StructWithMethods {
  readonly timeMs: number;
  readonly offsetMinutes: number;

  constructor(timeMs: number, offsetMinutes = 0) {
    super("time.Time", {});
    if (Number.isNaN(new Date(timeMs).getTime())) throw new FunctionError("a time is out of range");
    this.timeMs = Math.floor(timeMs);
    this.offsetMinutes = offsetMinutes;
  }

  format(layout: string): string {
    return formatGoLayout(this.timeMs, layout, this.offsetMinutes);
  }

  /** Returns the same moment in "Local" or in a zone such as "Europe/Berlin". An unknown zone is UTC, as in Sprig. */
  in(zone: string): Time {
    if (zone === "Local") return new Time(this.timeMs, -new Date(this.timeMs).getTimezoneOffset());
    if (zone === "UTC") return new Time(this.timeMs);
    try {
      const name = new Intl.DateTimeFormat("en", { timeZone: zone, timeZoneName: "longOffset" }).format(this.timeMs);
      const [, sign = "", hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(name) ?? [];
      return new Time(this.timeMs, Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)));
    } catch {
      return new Time(this.timeMs);
    }
  }

  override text(): string {
    return this.format("2006-01-02 15:04:05.999 -0700 MST");
  }

  override marshalText(): string {
    return this.format("2006-01-02T15:04:05.999Z07:00");
  }

  override methods(): Functions {
    const part = (layout: string) => fn([], () => BigInt(this.format(layout)));
    return {
      Format: fn(["string"], (_call, layout) => this.format(layout)),
      Unix: fn([], () => BigInt(Math.floor(this.timeMs / 1000))),
      UnixMilli: fn([], () => BigInt(this.timeMs)),
      UnixNano: fn([], () => BigInt(this.timeMs) * 1_000_000n),
      UTC: fn([], () => this.in("UTC")),
      Year: part("2006"),
      Day: part("2"),
      Hour: part("15"),
      Minute: part("4"),
      Second: part("5"),
      Before: fn(["any"], (_call, other) => this.timeMs < timeOf(other).timeMs),
      After: fn(["any"], (_call, other) => this.timeMs > timeOf(other).timeMs),
      AddDate: fn(["int", "int", "int"], (_call, years, months, days) => {
        const offsetMs = this.offsetMinutes * 60_000;
        const date = new Date(this.timeMs + offsetMs);
        date.setUTCFullYear(
          date.getUTCFullYear() + Number(years),
          date.getUTCMonth() + Number(months),
          date.getUTCDate() + Number(days),
        );
        return new Time(date.getTime() - offsetMs, this.offsetMinutes);
      }),
    };
  }
}

export function timeOf(value: Value): Time {
  if (value instanceof Time) return value;
  throw new FunctionError("the value is not a time");
}
