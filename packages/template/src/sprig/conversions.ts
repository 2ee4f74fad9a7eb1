/** Sprig's conversions, which never fail: a value that does not fit becomes zero. */
import type { Budget } from "@strongroom/runtime";
import { fitsInt64, parseFloat64, parseInteger } from "../format/numbers.ts";
import { print } from "../format/print.ts";
import { textOf } from "../values/text.ts";
import { isList, plain, type Value } from "../values/value.ts";

export function stringOf(value: Value, budget: Budget): string {
  return value instanceof Uint8Array ? textOf(value) : print(value, budget);
}

/** Converts the members of a list, or a single value. Nil is left out. */
export function stringsOf(value: Value, budget: Budget): string[] {
  return (isList(value) ? value : [value]).filter((item) => item !== null).map((item) => stringOf(item, budget));
}

export function integerOf(value: Value): bigint {
  if (typeof value === "bigint" || typeof value === "boolean") return BigInt(value);
  if (typeof value === "number") return Number.isFinite(value) ? BigInt.asIntN(64, BigInt(Math.trunc(value))) : 0n;
  const text = plain(value);
  const parsed = typeof text === "string" ? parseInteger(text.replace(/\.0+$/, "")) : undefined;
  return parsed !== undefined && fitsInt64(parsed) ? parsed : 0n;
}

export function realOf(value: Value): number {
  const text = plain(value);
  return typeof text === "string" ? (parseFloat64(text) ?? 0) : typeof text === "object" ? 0 : Number(text);
}
