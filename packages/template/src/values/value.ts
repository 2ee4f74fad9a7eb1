/** The values of a template, and their counterparts in Go. */
import { FunctionError } from "../errors.ts";
import { compareText } from "./text.ts";

/** `bigint` is Go's `int`, `number` its `float64`, and `null` its `nil`. Maps have no prototype to reach. */
export type Value = null | boolean | string | bigint | number | JsonNumber | Uint8Array | List | Dictionary | Struct;
export type List = readonly Value[];
export type Dictionary = Map<string, Value>;

/** A number of a secret, digit for digit. Like Go's `json.Number`, it prints and compares as a string. */
export class JsonNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Returns a number of a secret as its text, and any other value as it is. */
export function plain(value: Value): Exclude<Value, JsonNumber> {
  return value instanceof JsonNumber ? value.text : value;
}

/** Go's `map[string]string`, in which a missing key has the value "". */
export class StringMap extends Map<string, Value> {}

/** Go's nil slice: an empty list that is `null` in JSON. */
export const NIL_LIST: List = [];

/** A value with fixed fields, such as a secret. Unlike a map, it refuses an unknown name. */
export class Struct {
  readonly typeName: string;
  /** The fields in the order in which they are printed. */
  readonly fields: ReadonlyMap<string, Value>;

  constructor(typeName: string, fields: Readonly<Record<string, Value>>) {
    this.typeName = typeName;
    this.fields = new Map(Object.entries(fields));
  }

  /** Returns the text of Go's `String` method, if the type has one. */
  text(): string | undefined {
    return undefined;
  }

  /** Returns the string that stands for the value in JSON and YAML, if the type has one. */
  marshalText(): string | undefined {
    return undefined;
  }
}

export function isList(value: Value | undefined): value is List {
  return Array.isArray(value);
}

/** Converts plain data. Integers become `int`, and objects become maps. */
export function toValue(data: unknown, depth = 0): Value {
  if (data === undefined || data === null) return null;
  if (typeof data === "number") return Number.isSafeInteger(data) ? BigInt(data) : data;
  if (typeof data === "string" || typeof data === "boolean" || typeof data === "bigint") return data;
  if (data instanceof JsonNumber || data instanceof Uint8Array || data instanceof Struct) return data;
  if (data instanceof StringMap) return data;
  const inner = deeper(depth);
  if (Array.isArray(data)) return data.map((item) => toValue(item, inner));
  const entries: [unknown, unknown][] = data instanceof Map ? [...data] : Object.entries(data);
  return new Map(entries.map(([key, item]) => [String(key), toValue(item, inner)]));
}

const MAX_VALUE_DEPTH = 200;

/** Returns the depth of a value's members. Throws at the limit, which also stops a map that contains itself. */
export function deeper(depth: number): number {
  if (depth >= MAX_VALUE_DEPTH) throw new FunctionError(`a value is nested more than ${MAX_VALUE_DEPTH} levels deep`);
  return depth + 1;
}

/** Tells whether `if` takes its branch: for every value but false, zero, nil and an empty one. */
export function isTrue(value: Value | undefined): boolean {
  if (isList(value) || value instanceof Uint8Array) return value.length > 0;
  if (value instanceof Map) return value.size > 0;
  return typeof value === "number" ? value !== 0 : Boolean(value);
}

/** Returns the name of the value's type in Go. */
export function typeName(value: Value | undefined): string {
  if (value === null || value === undefined) return "<nil>";
  if (typeof value === "string") return "string";
  if (typeof value === "boolean") return "bool";
  if (typeof value === "bigint") return "int";
  if (typeof value === "number") return "float64";
  if (value instanceof JsonNumber) return "json.Number";
  if (value instanceof Uint8Array) return "[]uint8";
  if (value instanceof Struct) return value.typeName;
  if (value instanceof StringMap) return "map[string]string";
  return value instanceof Map ? "map[string]interface {}" : "[]interface {}";
}

/** Returns the entries in the order in which Go prints and ranges over them. */
export function sortedEntries(map: ReadonlyMap<string, Value>): [string, Value][] {
  return [...map].sort(([left], [right]) => compareText(left, right));
}
