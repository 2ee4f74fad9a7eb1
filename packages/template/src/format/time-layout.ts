/** Prints times by a layout of Go's package `time`, in which the parts of one known moment stand for those of any other. */
import { trimEnd } from "@strongroom/runtime";

const MONTHS = "January February March April May June July August September October November December".split(" ");
const DAYS = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");

const PARTS =
  /January|Jan|Monday|Mon|MST|2006|-07:00:00|-070000|-07:00|-0700|-07|Z07:00|Z0700|Z07|[.,](?:0+|9+)(?!\d)|002|01|02|03|04|05|06|15|PM|pm|__2|_2|1|2|3|4|5/g;

/** Prints a time, such as 2030-01-31 for the layout 2006-01-02. The zone is east of UTC by `offsetMinutes`. */
export function formatGoLayout(timeMs: number, layout: string, offsetMinutes = 0): string {
  const time = new Date(timeMs + offsetMinutes * 60_000);
  return layout.replace(PARTS, (part) =>
    /^[-Z]|MST/.test(part) ? formatZone(offsetMinutes, part) : formatPart(time, part),
  );
}

/** Reads a time by a layout. Returns `undefined` if the text does not fit. A time without a zone is in UTC. */
export function parseGoLayout(text: string, layout: string): { timeMs: number; offsetMinutes: number } | undefined {
  const found = new Map<string, number>();
  let rest = text;
  let from = 0;
  for (const { 0: part, index } of layout.matchAll(PARTS)) {
    if (!rest.startsWith(layout.slice(from, index))) return undefined;
    rest = rest.slice(index - from);
    from = index + part.length;
    if (/^[.,]/.test(part)) continue;
    const [pattern, field] = readerOf(part);
    const [token] = pattern.exec(rest) ?? [];
    if (token === undefined) return undefined;
    rest = rest.slice(token.length);
    found.set(field, numberOf(field, token.trim()));
  }
  if (rest !== layout.slice(from)) return undefined;
  const { year = 0, month = 1, day = 1, hour = 0, minute = 0, second = 0, zone = 0, half } = Object.fromEntries(found);
  const time = new Date(0);
  time.setUTCFullYear(year, month - 1, day);
  if (time.getUTCMonth() !== month - 1 || hour > 23 || minute > 59 || second >= 60) return undefined;
  const hours = half === undefined ? hour : (hour % 12) + half;
  return {
    timeMs: time.getTime() + Math.round(((hours * 60 + minute - zone) * 60 + second) * 1000),
    offsetMinutes: zone,
  };
}

const NUMBERED_FIELDS = ["", "month", "day", "hour", "minute", "second", "year"];

function readerOf(part: string): readonly [RegExp, string] {
  if (/^[-Z]/.test(part)) return [/^(?:Z|[+-]\d\d(?::?\d\d)?)/, "zone"];
  if (part === "2006") return [/^\d{4}/, "year"];
  if (part.startsWith("Jan")) return [/^[A-Z][a-z]{2,8}/, "month"];
  if (/^pm/i.test(part)) return [/^[ap]m/i, "half"];
  if (part.startsWith("M")) return [/^[A-Za-z]{3,9}/, "name"];
  const field = part === "15" ? "hour" : (NUMBERED_FIELDS[Number(part.at(-1))] ?? "");
  return [field === "second" ? /^\d\d?(?:\.\d{1,9})?/ : /^ ?\d\d?/, field];
}

function numberOf(field: string, token: string): number {
  if (field === "half") return /^p/i.test(token) ? 12 : 0;
  if (field === "month" && !/^\d/.test(token)) return MONTHS.findIndex((name) => name.startsWith(token)) + 1;
  if (field === "year" && token.length < 4) return Number(token) + (Number(token) < 69 ? 2000 : 1900);
  if (field !== "zone") return Number(token);
  const minutes = Number(token.slice(1, 3)) * 60 + Number(token.slice(3).replace(":", ""));
  return token.startsWith("-") ? -minutes : minutes;
}

/** A zone other than UTC has its offset as its name. */
function formatZone(offsetMinutes: number, part: string): string {
  if (offsetMinutes === 0 && !part.startsWith("-")) return part === "MST" ? "UTC" : "Z";
  const minutes = Math.abs(offsetMinutes);
  const numbers = [Math.floor(minutes / 60), minutes % 60, 0];
  const digits = (part === "MST" ? "0700" : part.slice(1)).replace(/0[07]/g, () =>
    String(numbers.shift()).padStart(2, "0"),
  );
  return (offsetMinutes < 0 ? "-" : "+") + digits;
}

function formatPart(time: Date, part: string): string {
  const month = time.getUTCMonth();
  const day = time.getUTCDate();
  const hour = time.getUTCHours();
  const twelve = hour % 12 === 0 ? 12 : hour % 12;
  const dayOfYear =
    (Date.UTC(time.getUTCFullYear(), month, day) - Date.UTC(time.getUTCFullYear(), 0, 1)) / 86_400_000 + 1;
  const padded = (value: number, length = 2, fill = "0"): string => String(value).padStart(length, fill);
  const values: Readonly<Record<string, string>> = {
    January: MONTHS[month] ?? "",
    Jan: (MONTHS[month] ?? "").slice(0, 3),
    "01": padded(month + 1),
    "1": String(month + 1),
    Monday: DAYS[time.getUTCDay()] ?? "",
    Mon: (DAYS[time.getUTCDay()] ?? "").slice(0, 3),
    "02": padded(day),
    _2: padded(day, 2, " "),
    "2": String(day),
    "002": padded(dayOfYear, 3),
    __2: padded(dayOfYear, 3, " "),
    "15": padded(hour),
    "03": padded(twelve),
    "3": String(twelve),
    "04": padded(time.getUTCMinutes()),
    "4": String(time.getUTCMinutes()),
    "05": padded(time.getUTCSeconds()),
    "5": String(time.getUTCSeconds()),
    "2006": padded(time.getUTCFullYear(), 4),
    "06": padded(time.getUTCFullYear() % 100),
    PM: hour < 12 ? "AM" : "PM",
    pm: hour < 12 ? "am" : "pm",
  };
  return values[part] ?? fraction(time, part);
}

/** `.000` has as many digits as zeros, `.999` omits zeros at the end. */
function fraction(time: Date, part: string): string {
  const digits = padEnd(time.getUTCMilliseconds(), part.length - 1);
  if (part[1] === "0") return `${part[0]}${digits}`;
  const short = trimEnd(digits, "0");
  return short === "" ? "" : `${part[0]}${short}`;
}

function padEnd(milliseconds: number, length: number): string {
  return String(milliseconds).padStart(3, "0").padEnd(length, "0").slice(0, length);
}
