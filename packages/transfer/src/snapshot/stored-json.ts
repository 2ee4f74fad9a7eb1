/** Reads the JSON that Go has written. An absent or null member has the zero value of its type. */

import { exactSource, parseExactly } from "@strongroom/json/exact";
import { orUndefined } from "@strongroom/runtime";
import type { Body } from "../import/kind.ts";
import { RowError } from "./errors.ts";

/** Each method throws `RowError` if its member has another type. */
export class StoredJson {
  /** All members. Large numbers are kept as `parseExactly` keeps them, so `JSON.stringify` writes them unchanged. */
  readonly body: Body;

  /** Throws `RowError` unless `value` is an object. `name` says where it was found. */
  constructor(value: unknown, name = "value") {
    const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
    if (!isObject || exactSource(value) !== undefined) throw new RowError(`its ${name} is no JSON object`);
    this.body = value as Body;
  }

  /** Throws `RowError`, which unlike the parser's own error quotes nothing of the text. */
  static parse(text: string, parser: (text: string) => unknown = parseExactly): StoredJson {
    const value = orUndefined(() => parser(text));
    if (value === undefined) throw new RowError("it is no JSON");
    return new StoredJson(value);
  }

  has(name: string): boolean {
    return this.#member(name) !== undefined;
  }

  text(name: string): string {
    return textOf(this.#member(name) ?? "", name);
  }

  texts(name: string): string[] {
    return this.#list(name).map((value) => textOf(value, name));
  }

  /** Reads an object whose members are texts. */
  textMap(name: string): Record<string, string> {
    return Object.fromEntries(Object.entries(this.object(name).body).map(([key, value]) => [key, textOf(value, name)]));
  }

  /** Reads a text in base64. */
  bytes(name: string): Buffer {
    return Buffer.from(this.text(name), "base64");
  }

  flag(name: string): boolean {
    const value = this.#member(name) ?? false;
    if (typeof value !== "boolean") throw new RowError(`its ${name} is neither true nor false`);
    return value;
  }

  integer(name: string): number {
    const value = Number(this.bigInteger(name));
    if (!Number.isSafeInteger(value)) throw new RowError(`its ${name} is too large`);
    return value;
  }

  bigInteger(name: string): bigint {
    const value = this.#member(name) ?? 0;
    const digits = typeof value === "number" ? String(value) : (exactSource(value) ?? "");
    if (!/^-?\d+$/.test(digits)) throw new RowError(`its ${name} is no integer`);
    return BigInt(digits);
  }

  /** Reads a duration in nanoseconds, and returns its whole seconds. */
  seconds(name: string): number {
    return Number(this.bigInteger(name) / 1_000_000_000n);
  }

  /** Reads a time in RFC 3339. Returns undefined for no time, which Go writes as the year 0001. */
  timeMs(name: string): number | undefined {
    const text = this.text(name);
    if (text === "" || text.startsWith("0001-01-01T")) return undefined;
    const ms = Date.parse(text);
    if (Number.isNaN(ms)) throw new RowError(`its ${name} is no time`);
    return ms;
  }

  object(name: string): StoredJson {
    return new StoredJson(this.#member(name) ?? {}, name);
  }

  objects(name: string): StoredJson[] {
    return this.#list(name).map((value) => new StoredJson(value, name));
  }

  #list(name: string): readonly unknown[] {
    const value = this.#member(name) ?? [];
    if (!Array.isArray(value)) throw new RowError(`its ${name} is no list`);
    return value;
  }

  #member(name: string): unknown {
    return Object.hasOwn(this.body, name) ? (this.body[name] ?? undefined) : undefined;
  }
}

function textOf(value: unknown, name: string): string {
  if (typeof value !== "string") throw new RowError(`its ${name} is no text`);
  return value;
}
