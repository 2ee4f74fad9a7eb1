/** The functions that every Go template has. */
import { ownMember } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { print, sprint, sprintf } from "../format/print.ts";
import { escapeHtml, escapeJs, escapeQuery } from "../format/quote.ts";
import { type Functions, fn, type TemplateFunction, tests, variadic } from "../values/function.ts";
import { byteLength, bytesOf, compareText, sliceBytes } from "../values/text.ts";
import { isList, isTrue, plain, StringMap, Struct, typeName, type Value } from "../values/value.ts";

export const NO_VALUE = "<no value>";

/** `and` and `or` are missing here: the interpreter runs them, because they skip arguments. */
export const BUILTINS: Functions = {
  ...tests({
    not: fn(["any"], (_call, value) => !isTrue(value)),
    eq: variadic(["any", "any"], "any", (_call, left, ...others) => others.some((right) => equals(left, right))),
    ne: fn(["any", "any"], (_call, left, right) => !equals(left, right)),
  }),
  lt: fn(["any", "any"], (_call, left, right) => isLess(left, right)),
  le: fn(["any", "any"], (_call, left, right) => isLess(left, right) || equals(left, right)),
  gt: fn(["any", "any"], (_call, left, right) => !isLess(left, right) && !equals(left, right)),
  ge: fn(["any", "any"], (_call, left, right) => !isLess(left, right)),
  len: fn(["any"], (_call, value) => BigInt(lengthOf(value))),
  index: variadic(["any"], "any", (_call, value, ...keys) => {
    if (value === null) throw new FunctionError("there is no value to index");
    return keys.reduce(index, value);
  }),
  slice: variadic(["any"], "int", (_call, value, ...bounds) => slice(plain(value), bounds.map(Number))),
  print: variadic([], "any", ({ budget }, ...values) => sprint(values, budget)),
  println: variadic([], "any", ({ budget }, ...values) => `${values.map((item) => print(item, budget)).join(" ")}\n`),
  printf: variadic(["string"], "any", ({ budget }, layout, ...values) => sprintf(layout, values, budget)),
  html: escaper(escapeHtml),
  js: escaper(escapeJs),
  urlquery: escaper(escapeQuery),
  call: variadic(["any"], "any", (_call, value) => {
    throw new FunctionError(`a value of type ${typeName(value)} is not a function`);
  }),
};

export function isBuiltin(name: string): boolean {
  return name === "and" || name === "or" || ownMember(BUILTINS, name) !== undefined;
}

function escaper(escapeText: (text: string) => string): TemplateFunction {
  return variadic([], "any", ({ budget }, ...values) => {
    const text = sprint(
      values.map((value) => value ?? NO_VALUE),
      budget,
    );
    budget.spend(0, 4 * text.length);
    return escapeText(text);
  });
}

function incomparable(left: Value, right: Value): FunctionError {
  return new FunctionError(`it cannot compare ${typeName(left)} with ${typeName(right)}`);
}

function equals(left: Value, right: Value): boolean {
  const [a, b] = [plain(left), plain(right)];
  if (a === null || b === null) return a === b;
  if (a instanceof Struct && b instanceof Struct) return a === b || (a.text() !== undefined && a.text() === b.text());
  if (typeof a !== typeof b || typeof a === "object") throw incomparable(left, right);
  return a === b;
}

function isLess(left: Value, right: Value): boolean {
  const [a, b] = [plain(left), plain(right)];
  if (typeof a === "string" && typeof b === "string") return compareText(a, b) < 0;
  if (typeof a === "bigint" && typeof b === "bigint") return a < b;
  if (typeof a === "number" && typeof b === "number") return a < b;
  throw incomparable(left, right);
}

function lengthOf(given: Value): number {
  const value = plain(given);
  if (typeof value === "string") return byteLength(value);
  if (isList(value) || value instanceof Uint8Array) return value.length;
  if (value instanceof Map) return value.size;
  throw new FunctionError(`a value of type ${typeName(value)} has no length`);
}

function index(given: Value, key: Value): Value {
  const value = plain(given);
  if (value instanceof Map && typeof key === "string")
    return value.get(key) ?? (value instanceof StringMap ? "" : null);
  const items = typeof value === "string" ? bytesOf(value) : value;
  if (!(isList(items) || items instanceof Uint8Array) || typeof key !== "bigint") {
    throw new FunctionError(`a value of type ${typeName(given)} has no index of type ${typeName(key)}`);
  }
  const item = items[Number(key)];
  if (item === undefined) throw new FunctionError("the index is out of range");
  return isList(items) ? item : BigInt(Number(item));
}

function slice(value: Value, bounds: readonly number[]): Value {
  if (typeof value !== "string" && !isList(value) && !(value instanceof Uint8Array)) {
    throw new FunctionError(`a value of type ${typeName(value)} cannot be sliced`);
  }
  if (bounds.length > (typeof value === "string" ? 2 : 3)) throw new FunctionError("there are too many indexes");
  const length = lengthOf(value);
  const [start = 0, end = length, capacity = length] = bounds;
  if (start < 0 || start > end || end > capacity || capacity > length)
    throw new FunctionError("an index is out of range");
  return typeof value === "string" ? sliceBytes(value, start, end) : value.slice(start, end);
}
