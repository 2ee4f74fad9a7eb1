/** Reads and prints numbers as Go's `strconv` does. */
import { trimEnd } from "@strongroom/runtime";

const MAX_NUMBER_LENGTH = 1024;

/** Reads an integer in Go's syntax: with a sign, underscores and the prefixes 0x, 0o, 0b and 0. */
export function parseInteger(text: string): bigint | undefined {
  if (text.length > MAX_NUMBER_LENGTH) return undefined;
  const [, sign, body] = /^([+-]?)(0x(?:_?[\da-f])+|0o?(?:_?[0-7])+|0b(?:_?[01])+|0|[1-9](?:_?\d)*)$/i.exec(text) ?? [];
  if (body === undefined) return undefined;
  const value = BigInt(body.replaceAll("_", "").replace(/^0(?=\d)/, "0o"));
  return sign === "-" ? -value : value;
}

/** Reads a decimal integer with an optional sign. */
export function parseDecimal(text: string): bigint | undefined {
  return text.length <= MAX_NUMBER_LENGTH && /^[+-]?\d+$/.test(text) ? BigInt(text) : undefined;
}

export function fitsInt64(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

/** Reads a finite decimal number. */
export function parseFloat64(text: string): number | undefined {
  const value = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : Number.NaN;
  return Number.isFinite(value) ? value : undefined;
}

/** Converts a JSON number to `int` if it is one and fits, and otherwise to `float64`. */
export function numberOfJson(text: string): bigint | number {
  const integer = parseDecimal(text);
  return integer !== undefined && fitsInt64(integer) ? integer : Number(text);
}

/** The value 0.`digits` × 10^`point`. Zero has no digits. */
interface Decimal {
  readonly digits: string;
  readonly point: number;
}

/** Prints a number as `%e`, `%f` or `%g`. Without a precision it has the fewest digits that identify it. */
export function formatFloat(value: number, verb: "e" | "f" | "g", precision?: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";
  const sign = value < 0 || Object.is(value, -0) ? "-" : "";
  let decimal = precision === undefined ? shortest(Math.abs(value)) : exact(Math.abs(value));
  if (precision !== undefined) {
    decimal = round(decimal, { e: precision + 1, f: decimal.point + precision, g: precision || 1 }[verb]);
  }
  const { digits, point } = decimal;
  const exponent = digits === "" ? 0 : point - 1;
  const limit = precision === undefined ? 6 : precision || 1;
  const decimals = verb === "g" ? undefined : precision;
  if (verb === "e" || (verb === "g" && (exponent < -4 || exponent >= limit))) {
    const mantissa = withFraction(digits[0] ?? "0", digits.slice(1), decimals);
    return `${sign}${mantissa}e${exponent < 0 ? "-" : "+"}${String(Math.abs(exponent)).padStart(2, "0")}`;
  }
  if (point > 0) return sign + withFraction(digits.slice(0, point).padEnd(point, "0"), digits.slice(point), decimals);
  return sign + withFraction("0", digits === "" ? "" : "0".repeat(-point) + digits, decimals);
}

/** Prints a number with an exponent of 2: as `%b` with a whole mantissa, or as `%x` with a hexadecimal fraction. */
export function formatBinaryFloat(value: number, verb: "b" | "x", precision?: number): string {
  if (!Number.isFinite(value)) return formatFloat(value, "g");
  const bits = new BigUint64Array(Float64Array.of(value).buffer)[0] ?? 0n;
  const sign = bits >> 63n === 1n ? "-" : "";
  const biased = Number((bits >> 52n) & 0x7ffn);
  const mantissa = BigInt.asUintN(52, bits) | (biased === 0 ? 0n : 1n << 52n);
  const signed = (exponent: number, length: number): string =>
    `p${exponent < 0 ? "-" : "+"}${String(Math.abs(exponent)).padStart(length, "0")}`;
  if (verb === "b") return `${sign}${mantissa}${signed(Math.max(biased, 1) - 1075, 1)}`;
  const unit = 1n << BigInt(4 * Math.max(0, 13 - (precision ?? 13)));
  const twiceRest = 2n * (mantissa % unit);
  const kept = mantissa / unit + (twiceRest > unit || (twiceRest === unit && (mantissa / unit) % 2n === 1n) ? 1n : 0n);
  const digits = (kept * unit).toString(16).padStart(14, "0");
  const carries = digits.startsWith("2");
  const exponent = value === 0 ? 0 : Math.max(biased, 1) - 1023 + Number(carries);
  const fraction = withFraction(carries ? "1" : digits.charAt(0), trimEnd(digits.slice(1), "0"), precision);
  return `${sign}0x${fraction}${signed(exponent, 2)}`;
}

function withFraction(whole: string, fraction: string, length: number | undefined): string {
  const padded = fraction.padEnd(length ?? 0, "0");
  return padded === "" ? whole : `${whole}.${padded}`;
}

function shortest(value: number): Decimal {
  const [mantissa = "", exponent] = value.toExponential().split("e");
  return { digits: trimEnd(mantissa.replace(".", ""), "0"), point: Number(exponent) + 1 };
}

/** Returns all digits of the binary fraction. `toFixed` would round a tie up, where Go rounds it to even. */
function exact(value: number): Decimal {
  let scaled = value;
  let doublings = 0;
  for (; !Number.isInteger(scaled); doublings++) scaled *= 2;
  const all = String(BigInt(scaled) * 5n ** BigInt(doublings));
  return { digits: trimEnd(all, "0"), point: all.length - doublings };
}

function round({ digits, point }: Decimal, length: number): Decimal {
  if (length >= digits.length) return { digits, point };
  if (length < 0) return { digits: "", point: 0 };
  const kept = BigInt(digits.slice(0, length));
  const rest = digits.slice(length);
  const rounded = rest > "5" || (rest === "5" && kept % 2n === 1n) ? kept + 1n : kept;
  if (rounded === 0n) return { digits: "", point: 0 };
  return { digits: trimEnd(String(rounded), "0"), point: point + String(rounded).length - length };
}
