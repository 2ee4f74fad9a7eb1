/** Encodes a reply: our own values as JSON, with stored JSON inserted unchanged. */
import { assert } from "@strongroom/runtime";
import { isArray, type JsonValue, RawJson } from "./value.ts";

/** Deeper than any reply: a client's nested JSON arrives as `RawJson`, never as a tree. */
const MAX_DEPTH = 100;

/**
 * Encodes keys in the order of the object or map, in a new buffer, between the two parts of `around`. Throws
 * `AssertionError` for a number that JSON cannot represent.
 */
export function encodeJson(
  value: JsonValue,
  around: { readonly head: string; readonly tail: string } = BARE,
): Uint8Array {
  const writer = new Writer(around.head);
  writer.write(value, 0);
  return writer.finish(around.tail);
}

/** Returns the length of `encodeJson(value)`, without a copy of its raw parts. */
export function encodedLength(value: JsonValue): number {
  const writer = new Writer("");
  writer.write(value, 0);
  return writer.end("");
}

const BARE = { head: "", tail: "" } as const;

class Writer {
  readonly #parts: (Uint8Array | string)[] = [];
  #text: string;

  constructor(head: string) {
    this.#text = head;
  }

  write(value: JsonValue, depth: number): void {
    assert(depth < MAX_DEPTH, "the nesting of a response is limited");
    if (value === null) this.#text += "null";
    else if (typeof value === "string") this.#text += JSON.stringify(value);
    else if (typeof value === "boolean") this.#text += value ? "true" : "false";
    else if (typeof value === "number") this.#number(value);
    else if (value instanceof RawJson) this.#raw(value.bytes);
    else if (isArray(value)) this.#array(value, depth);
    else this.#members(value instanceof Map ? value : Object.entries(value), depth);
  }

  /** Adds the last part, and returns the length of all. */
  end(tail: string): number {
    this.#parts.push(this.#text + tail);
    let length = 0;
    for (const part of this.#parts) length += typeof part === "string" ? Buffer.byteLength(part) : part.length;
    return length;
  }

  /** Returns one buffer, with one copy of each part. */
  finish(tail: string): Uint8Array {
    const bytes = new Uint8Array(this.end(tail));
    const target = Buffer.from(bytes.buffer);
    let at = 0;
    for (const part of this.#parts) {
      if (typeof part === "string") {
        at += target.write(part, at);
      } else {
        bytes.set(part, at);
        at += part.length;
      }
    }
    return bytes;
  }

  #number(value: number): void {
    assert(Number.isFinite(value), "numbers in a response are finite");
    this.#text += String(value);
  }

  #raw(bytes: Uint8Array): void {
    this.#parts.push(this.#text, bytes);
    this.#text = "";
  }

  #array(values: readonly JsonValue[], depth: number): void {
    let mark = "[";
    for (const value of values) {
      this.#text += mark;
      mark = ",";
      this.write(value, depth + 1);
    }
    this.#text += mark === "[" ? "[]" : "]";
  }

  #members(members: Iterable<readonly [string, JsonValue]>, depth: number): void {
    let mark = "{";
    for (const [key, value] of members) {
      this.#text += `${mark}${JSON.stringify(key)}:`;
      mark = ",";
      this.write(value, depth + 1);
    }
    this.#text += mark === "{" ? "{}" : "}";
  }
}
