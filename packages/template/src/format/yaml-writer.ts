/** Writes YAML byte for byte as Go's `yaml.v2` does. Other writers quote, fold and sort differently. */
import type { Budget } from "@strongroom/runtime";
import { byteLength, bytesOf } from "../values/text.ts";
import { deeper, isList, JsonNumber, Struct, type Value } from "../values/value.ts";
import { fitsInt64, formatFloat, numberOfJson, parseFloat64, parseInteger } from "./numbers.ts";

const WIDTH = 80;
const MAX_SIMPLE_KEY_BYTES = 128;

/** Returns one document, which ends with a line break. */
export function toYaml(value: Value, budget: Budget): string {
  const writer = new Writer(budget);
  writer.node(value, { indent: -1, afterKey: false, depth: 0 });
  return writer.finish();
}

interface Place {
  /** The indentation of the enclosing list or map, or -1 at the root. */
  readonly indent: number;
  readonly afterKey: boolean;
  readonly depth: number;
}

class Writer {
  readonly #budget: Budget;
  readonly #parts: string[] = [];
  #column = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  finish(): string {
    this.#line(0);
    return this.#parts.join("");
  }

  node(given: Value, place: Place): void {
    const value = plain(given);
    const { afterKey } = place;
    const depth = deeper(place.depth);
    const inner = place.indent < 0 ? 0 : place.indent + 2;
    this.#budget.spend(1);
    if (isList(value) && value.length > 0) {
      const indent = afterKey ? place.indent : inner;
      for (const [i, item] of value.entries()) {
        if (i > 0 || afterKey) this.#line(indent);
        this.#put("- ");
        this.node(item, { indent, afterKey: false, depth });
      }
    } else if (value instanceof Map && value.size > 0) {
      const entries = given instanceof Struct ? [...value] : [...value].sort(([a], [b]) => compareKeys(a, b));
      for (const [i, [key, item]] of entries.entries()) {
        if (i > 0 || afterKey) this.#line(inner);
        const simple = byteLength(key) <= MAX_SIMPLE_KEY_BYTES && !/[\r\n]/.test(key);
        if (!simple) this.#put("? ");
        this.#string(key, inner + 2, !simple);
        if (!simple) this.#line(inner);
        this.#put(simple ? ":" : ": ");
        this.node(item, { indent: inner, afterKey: simple, depth });
      }
    } else {
      if (afterKey) this.#put(" ");
      if (typeof value === "string") this.#string(value, Math.max(2, inner), true);
      else if (typeof value === "number") this.#put(formatReal(value));
      else this.#put(isList(value) ? "[]" : value instanceof Map ? "{}" : String(value));
    }
  }

  #string(text: string, indent: number, folds: boolean): void {
    if (!text.isWellFormed()) {
      const base64 = bytesOf(text).toString("base64");
      this.#put("!!binary ");
      this.#string(base64.length < 70 ? base64 : base64.replace(/.{1,70}/g, "$&\n"), indent, folds);
      return;
    }
    const multiline = text.includes("\n");
    if (UNPRINTABLE.test(text) || (multiline ? / \n| $/.test(text) : readsAsOtherType(text))) {
      this.#words(text.replace(ESCAPED, escapeOf), { mark: '"', indent, folds });
    } else if (multiline) this.#literal(text, indent);
    else if (NEEDS_QUOTES.test(text)) this.#words(text.replaceAll("'", "''"), { mark: "'", indent, folds });
    else this.#words(text, { mark: "", indent, folds });
  }

  /** Breaks the line at the first single space beyond the width. */
  #words(text: string, { mark, indent, folds }: { mark: string; indent: number; folds: boolean }): void {
    const words = text.split(" ");
    this.#put(mark + words[0]);
    for (let i = 1; i < words.length; i++) {
      const word = words[i] ?? "";
      const fits = !folds || this.#column <= WIDTH || words[i - 1] === "";
      if (fits || (word === "" && (mark !== '"' || i === words.length - 1))) this.#put(" ");
      else {
        this.#line(indent);
        if (word === "") this.#put("\\");
      }
      this.#put(word);
    }
    this.#put(mark);
  }

  #literal(text: string, indent: number): void {
    const chomp = !text.endsWith("\n") ? "-" : text === "\n" || text.endsWith("\n\n") ? "+" : "";
    this.#put(`|${/^[ \n]/.test(text) ? "2" : ""}${chomp}`);
    for (const line of text.split("\n")) {
      this.#break();
      if (line !== "") this.#put(" ".repeat(indent) + line);
    }
  }

  #line(indent: number): void {
    if (this.#column > 0) this.#break();
    this.#put(" ".repeat(indent));
  }

  #break(): void {
    this.#put("\n");
    this.#column = 0;
  }

  #put(text: string): void {
    this.#budget.spend(0, text.length + 1);
    this.#parts.push(text);
    this.#column += text.length;
  }
}

function plain(value: Value): Exclude<Value, JsonNumber | Uint8Array | Struct> {
  if (value instanceof JsonNumber) return numberOfJson(value.text);
  if (value instanceof Uint8Array) return Array.from(value, (byte) => BigInt(byte));
  if (!(value instanceof Struct)) return value;
  return value.marshalText() ?? new Map([...value.fields].map(([name, item]) => [name.toLowerCase(), item]));
}

function formatReal(value: number): string {
  return formatFloat(value, "g").replace("+Inf", ".inf").replace("Inf", ".inf").replace("NaN", ".nan");
}

const UNPRINTABLE = /[^\n -~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/;
const ESCAPED = /[^ !#-[\]-~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/gu;
const NEEDS_QUOTES = /^(?:---|\.\.\.|[ #,[\]{}&*!|>'"%@`]|[?-](?: |$))|:(?: |$)| #| $/;
const NAMED_CHARACTERS = '\0\x07\b\t\n\v\f\r\x1b"\\\x85\u2028\u2029';
const CHARACTER_NAMES = '0abtnvfre"\\NLP';

function escapeOf(character: string): string {
  const name = CHARACTER_NAMES[NAMED_CHARACTERS.indexOf(character)];
  if (name !== undefined) return `\\${name}`;
  const digits = (character.codePointAt(0) ?? 0).toString(16).toUpperCase();
  if (digits.length <= 2) return `\\x${digits.padStart(2, "0")}`;
  return digits.length <= 4 ? `\\u${digits.padStart(4, "0")}` : `\\U${digits.padStart(8, "0")}`;
}

const KEYWORD =
  /^(?:~|[yYnN]|[Yy]es|YES|[Nn]o|NO|[Tt]rue|TRUE|[Ff]alse|FALSE|[Oo]n|ON|[Oo]ff|OFF|[Nn]ull|NULL|\.(?:nan|NaN|NAN)|[+-]?\.(?:[Ii]nf|INF))?$/;
const TIMESTAMP =
  /^\d{4}-\d\d?-\d\d?(?:[Tt]\d\d?:\d\d?:\d\d?(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)| \d\d?:\d\d?:\d\d?(?:\.\d+)?)?$/;
const BASE_60 = /^[+-]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?$/;

/** Tells whether the text without quotes would be null, a boolean, a number or a time. */
function readsAsOtherType(text: string): boolean {
  if (KEYWORD.test(text) || TIMESTAMP.test(text) || BASE_60.test(text)) return true;
  if (!/^[\d.+-]/.test(text)) return false;
  const digits = text.replaceAll("_", "");
  const integer = parseInteger(digits);
  return (integer !== undefined && (fitsInt64(integer) || integer >> 64n === 0n)) || parseFloat64(digits) !== undefined;
}

/** Orders runs of digits by their value, and letters after all other characters. */
function compareKeys(left: string, right: string): number {
  let at = 0;
  while (at < left.length && left[at] === right[at]) at++;
  const [a, b] = [left.codePointAt(at), right.codePointAt(at)];
  if (a === undefined || b === undefined) return left.length - right.length;
  const [aIsLetter, bIsLetter] = [a, b].map((code) => /\p{L}/u.test(String.fromCodePoint(code)));
  if (aIsLetter || bIsLetter) return aIsLetter && bIsLetter ? a - b : aIsLetter ? 1 : -1;
  const [x = "", y = ""] = [left, right].map((key) => /^\d*/.exec(key.slice(at))?.[0]);
  // A zero is significant if the common start has another digit before it.
  let before = at - 1;
  while (left[before] === "0") before--;
  const lead = (x.startsWith("0") || y.startsWith("0")) && /\d/.test(left[before] ?? "") ? "1" : "0";
  return Number(lead + x) - Number(lead + y) || x.length - y.length || a - b;
}
