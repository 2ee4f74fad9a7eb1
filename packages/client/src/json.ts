/**
 * Reads and writes JSON without changing the value of a number. `parseExactly` of the runtime does not serve here:
 * its `60.0` is no `number`.
 */
import { trimEnd } from "@strongroom/runtime";
import { ClientOptionsError } from "./errors.ts";
import { ExactNumber, rawJson } from "./exact-number.ts";

/** A double keeps 15 digits, unless the exponent is large. */
const MAY_ROUND = /[:,[]\s*-?(?:[\d.]{16}|[\d.]{1,15}[eE])/;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"?|-?\d[\d.eE+-]*/g;
/** What `JSON.stringify` makes of NaN, a Map or -0. */
const MAY_BE_LOST = /null|\{\}|[:,[]0[,\]}]/;

/** Parses a JSON object. A number that a double would change becomes an `ExactNumber`. Throws `SyntaxError`. */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (!MAY_ROUND.test(text)) return value;
  const quoted = text.replace(STRING_OR_NUMBER, (token) =>
    token[0] === '"' || fitsDouble(token) ? token : `"${token}"`,
  );
  return quoted.length === text.length ? value : withExactNumbers(value, JSON.parse(quoted));
}

/** Writes JSON with the digits of each `ExactNumber`. Throws `ClientOptionsError` for a value that JSON cannot express. */
export function stringifyJson(data: object): string {
  const plain = JSON.stringify(data);
  // A replacer is slow, so it runs only if a value may have been lost.
  if (!MAY_BE_LOST.test(plain)) return plain;
  return JSON.stringify(data, (_name, value: unknown) => {
    refuseLoss(value);
    return Object.is(value, -0) ? rawJson("-0") : value;
  });
}

/** Copies a result of `parseJson`, which `structuredClone` may refuse. */
export function copyJson<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof ExactNumber) return new ExactNumber(value.text) as T;
  if (Array.isArray(value)) return value.map(copyJson) as T;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, copyJson(member)])) as T;
}

/** `quoted` is like `value`, but has the text of each number that `value` has rounded. */
function withExactNumbers(value: unknown, quoted: unknown): unknown {
  if (typeof value === "number" && typeof quoted === "string") return new ExactNumber(quoted);
  if (typeof value !== "object" || value === null) return value;
  const [members, texts] = [value as Record<string, unknown>, quoted as Record<string, unknown>];
  // Each name is an own member, so `__proto__` is assigned like any other.
  for (const name of Object.keys(members)) members[name] = withExactNumbers(members[name], texts[name]);
  return value;
}

function fitsDouble(text: string): boolean {
  const double = Number(text);
  return Number.isFinite(double) && magnitudeOf(String(double)) === magnitudeOf(text);
}

/** One spelling for each absolute value: `60.0` and `6e1` are both `.6e2`. */
function magnitudeOf(text: string): string {
  const [mantissa = "", exponent = "0"] = text.replace(/^-/, "").split(/e/i);
  const [whole = "", fraction = ""] = mantissa.split(".");
  const digits = (whole + fraction).replace(/^0+/, "");
  return digits === "" ? "0" : `.${trimEnd(digits, "0")}e${Number(exponent) + digits.length - fraction.length}`;
}

/** Refuses the values that `JSON.stringify` would store as `null` or `{}`. */
function refuseLoss(value: unknown): void {
  const isOpaque = [Map, Set, ArrayBuffer, Promise].some((type) => value instanceof type);
  if (!isOpaque && (typeof value !== "number" || Number.isFinite(value))) return;
  throw new ClientOptionsError("the data has a value that JSON cannot express, such as NaN, a Map or a Promise");
}
