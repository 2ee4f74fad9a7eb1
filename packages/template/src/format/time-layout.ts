/** Prints times by a layout of Go's package `time`, in which the parts of one known moment stand for those of any other. */
import { trimEnd } from "@strongroom/runtime";

const MONTHS = "January February March April May June July August September October November December".split(" ");
const DAYS = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");

const PARTS =
  /January|Jan|Monday|Mon|MST|2006|-07:00:00|-070000|-07:00|-0700|-07|Z07:00|Z0700|Z07|[.,](?:0+|9+)(?!\d)|002|01|02|03|04|05|06|15|PM|pm|__2|_2|1|2|3|4|5/g;

/** The time in UTC, such as 2030-01-31 for the layout 2006-01-02. */
export function formatGoLayout(timeMs: number, layout: string): string {
  const time = new Date(timeMs);
  return layout.replace(PARTS, (part) => formatPart(time, part));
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
    MST: "UTC",
    "-07": "+00",
    "-0700": "+0000",
    "-07:00": "+00:00",
    "-070000": "+000000",
    "-07:00:00": "+00:00:00",
    Z07: "Z",
    Z0700: "Z",
    "Z07:00": "Z",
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
