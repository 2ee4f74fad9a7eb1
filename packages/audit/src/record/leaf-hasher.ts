/**
 * Converts the data of a request or response for a record: every string value becomes its HMAC, and so does a number
 * that a client has sent or stored, unless it is a setting. Keys, the server's numbers, booleans and null stay. A client's
 * JSON was validated on arrival, so one pass over its bytes finds the values without parsing it again.
 */
import { encodeJson, type FieldSchemas, isArray, type JsonValue, RawJson } from "@strongroom/logical";
import { assert } from "@strongroom/runtime";
import type { AuditSalt } from "../salt.ts";
import { onOneLine, quote } from "./quote.ts";

type Hasher = Pick<AuditSalt, "hash">;

/** More strings or text in one record are replaced by one HMAC over all of it. */
const MAX_LEAVES = 2048;
const MAX_CHARACTERS = 256 * 1024;
/** Deeper than any response; a client's nested JSON is in `RawJson`. */
const MAX_DEPTH = 100;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const NO_FIELD = { at: 0, isSetting: false };
const NUMBER_BYTES: ReadonlySet<number | undefined> = new Set(Buffer.from("0123456789+-.eE"));
const NO_KEYS: ReadonlySet<string> = new Set();

/**
 * `data` as JSON with HMACs, or `{"elided":true,"hmac":…}` if that would be too long. For the body of a request, the numbers in
 * those of `fields` that are no secrets stay readable.
 */
export function hashedData(
  data: JsonValue,
  salt: Hasher,
  clearKeys: ReadonlySet<string> = NO_KEYS,
  fields?: FieldSchemas,
): string {
  try {
    return new LeafHasher(salt, clearKeys, fields).value(data, "", 0);
  } catch (error) {
    if (!(error instanceof TooMuch)) throw error;
    const whole = data instanceof RawJson ? data.bytes : encodeJson(data);
    return `{"elided":true,"hmac":"${salt.hash(whole)}"}`;
  }
}

class TooMuch extends Error {}

class LeafHasher {
  readonly #salt: Hasher;
  readonly #clearKeys: ReadonlySet<string>;
  readonly #fields: FieldSchemas | undefined;
  #leaves = 0;
  #characters = 0;
  /** A long name before many numbers is decoded only once. */
  #lastField = NO_FIELD;

  constructor(salt: Hasher, clearKeys: ReadonlySet<string>, fields: FieldSchemas | undefined) {
    this.#salt = salt;
    this.#clearKeys = clearKeys;
    this.#fields = fields;
  }

  /** Adds a value of the server. `key` is the nearest member that contains it. */
  value(value: JsonValue, key: string, depth: number): string {
    assert(depth < MAX_DEPTH, "the nesting of a response is limited");
    if (value === null) return "null";
    if (typeof value === "string") return this.#own(value, key);
    if (typeof value === "boolean" || typeof value === "number") return String(value);
    if (value instanceof RawJson) return this.#raw(value.bytes, key);
    if (isArray(value)) return `[${value.map((one) => this.value(one, key, depth + 1)).join(",")}]`;
    let text = "";
    for (const [name, one] of value instanceof Map ? value : Object.entries(value)) {
      const member = `${text === "" ? "" : ","}${quote(name)}:${this.value(one, name, depth + 1)}`;
      text += member;
      this.#grow(name.length);
    }
    return `{${text}}`;
  }

  /** Times written by the server stay readable. One written by a client may be anything, such as a date of birth. */
  #own(text: string, key: string): string {
    if (this.#clearKeys.has(key) || isTimestamp(text)) {
      this.#grow(text.length);
      return quote(text);
    }
    return this.#hash(text);
  }

  #hash(message: string | Uint8Array): string {
    this.#leaves++;
    if (this.#leaves > MAX_LEAVES) throw new TooMuch();
    return `"${this.#salt.hash(message)}"`;
  }

  #grow(characters: number): void {
    this.#characters += characters;
    if (this.#characters > MAX_CHARACTERS) throw new TooMuch();
  }

  /** `bytes` are valid JSON: the scanner accepted them, now or when they were stored. */
  #raw(bytes: Uint8Array, outerKey: string): string {
    const json = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const objects: boolean[] = [];
    const keys: string[] = [];
    let key = outerKey;
    let inObject = false;
    let keyNext = false;
    let fieldAt = 0;
    let text = "";
    let from = 0;
    let at = 0;
    while (at < json.length) {
      switch (json[at] as number) {
        case QUOTE: {
          const end = endOfString(json, at);
          if (keyNext) {
            if (objects.length === 1) fieldAt = at;
            if (this.#clearKeys.size > 0) key = decoded(json, at, end).toString();
          } else if (!this.#clearKeys.has(key)) {
            text += between(json, from, at) + this.#hash(decoded(json, at, end));
            this.#grow(at - from);
            from = end;
          }
          at = end;
          continue;
        }
        case 0x7b: // {
        case 0x5b: // [
          objects.push(inObject);
          keys.push(key);
          inObject = json[at] === 0x7b;
          keyNext = inObject;
          break;
        case 0x7d: // }
        case 0x5d: // ]
          inObject = objects.pop() ?? false;
          key = keys.pop() ?? outerKey;
          keyNext = false;
          break;
        case 0x2c: // ,
          keyNext = inObject;
          break;
        case 0x3a: // :
          keyNext = false;
          break;
        case 0x20:
        case 0x09:
        case 0x0a:
        case 0x0d:
          // A line break would end the record.
          text += between(json, from, at);
          this.#grow(at - from);
          from = at + 1;
          break;
        default: {
          // What is left is a number, or the letters of true, false and null, which lie above the digits.
          if ((json[at] as number) > 0x39) break;
          const end = endOfNumber(json, at);
          if (!this.#showsNumber(key, json, fieldAt)) {
            text += between(json, from, at) + this.#hash(json.subarray(at, end));
            this.#grow(at - from);
            from = end;
          }
          at = end;
          continue;
        }
      }
      at++;
    }
    this.#grow(json.length - from);
    return text + between(json, from, json.length);
  }

  /** `key` names the nearest member around a number. The name of the outermost one begins at `at`, which is 0 without one. */
  #showsNumber(key: string, json: Buffer, at: number): boolean {
    if (this.#clearKeys.has(key)) return true;
    if (this.#fields === undefined || at === 0) return false;
    if (at !== this.#lastField.at) {
      const name = decoded(json, at, endOfString(json, at)).toString();
      this.#lastField = { at, isSetting: Object.hasOwn(this.#fields, name) && !this.#fields[name]?.secret };
    }
    return this.#lastField.isSetting;
  }
}

/** Text from the client: names of members, numbers, and values shown in clear. */
function between(json: Buffer, from: number, to: number): string {
  return from === to ? "" : onOneLine(json.toString("utf8", from, to));
}

/** The position after the closing quote of the string that begins at `start`. */
function endOfString(json: Buffer, start: number): number {
  const near = Math.min(json.length, start + 64);
  for (let at = start + 1; at < near; at++) {
    if (json[at] === BACKSLASH) break;
    if (json[at] === QUOTE) return at + 1;
  }
  let end = start;
  for (;;) {
    end = json.indexOf(QUOTE, end + 1);
    assert(end >= 0, "strings in stored JSON are complete");
    let slashes = 0;
    while (json[end - 1 - slashes] === BACKSLASH) slashes++;
    if (slashes % 2 === 0) return end + 1;
  }
}

function endOfNumber(json: Buffer, start: number): number {
  let end = start;
  while (NUMBER_BYTES.has(json[end])) end++;
  return end;
}

/** The text of the string from `start` to `end`, quotes included: its own bytes, or decoded if it has escapes. */
function decoded(json: Buffer, start: number, end: number): Buffer | string {
  const text = json.subarray(start + 1, end - 1);
  return text.includes(BACKSLASH) ? (JSON.parse(json.toString("utf8", start, end)) as string) : text;
}

const TIMESTAMP = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;

function isTimestamp(text: string): boolean {
  return text.length >= 20 && text.length <= 35 && text[4] === "-" && TIMESTAMP.test(text);
}
