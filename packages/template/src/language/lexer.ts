/** Splits a template into text and the tokens of its actions. */
import { type Source, TemplateError } from "../errors.ts";
import { fitsInt64, parseFloat64, parseInteger } from "../format/numbers.ts";
import { unquote } from "../format/quote.ts";
import { rawByteOf, trimWhere } from "../values/text.ts";
import type { Value } from "../values/value.ts";

export type Token = { readonly at: number } & (
  | { readonly kind: "text" | "word" | "sign" | "variable"; readonly text: string }
  /** `attached` is true if no space precedes the field, as in `$secret.Data`. */
  | { readonly kind: "field"; readonly text: string; readonly attached: boolean }
  | { readonly kind: "constant"; readonly value: Value }
  | { readonly kind: "open" | "close" | "eof" }
);

export interface Delimiters {
  readonly left: string;
  readonly right: string;
}

const NUMBER = /[+-]?\.?\d(?:[eE][+-]|[\w.])*/y;
const NAME = /[$.]?[\p{L}\p{Nd}_]*/uy;
const SIGN = /:=|[=|(),]/y;

function isSpace(character: string | undefined): boolean {
  return character === " " || character === "\t" || character === "\r" || character === "\n";
}

export class Lexer {
  readonly #source: Source;
  readonly #text: string;
  readonly #delimiters: Delimiters;
  #at = 0;
  /** The offset of the action that is open. */
  #action: number | undefined;

  constructor(source: Source, delimiters: Delimiters) {
    this.#source = source;
    this.#text = source.text;
    this.#delimiters = delimiters;
  }

  next(): Token {
    while (this.#action === undefined) {
      const at = this.#at;
      if (at >= this.#text.length) return { kind: "eof", at };
      const found = this.#text.indexOf(this.#delimiters.left, at);
      const open = found < 0 ? this.#text.length : found;
      const start = open + this.#delimiters.left.length;
      const trims = this.#text[start] === "-" && isSpace(this.#text[start + 1]);
      if (open > at) {
        this.#at = open;
        const text = this.#text.slice(at, open);
        return { kind: "text", at, text: trims ? trimWhere(text, "end", isSpace) : text };
      }
      this.#at = trims ? start + 1 : start;
      if (!this.#skipComment(open)) {
        this.#action = open;
        return { kind: "open", at };
      }
    }
    return this.#inAction(this.#action);
  }

  #skipComment(open: number): boolean {
    this.#skipSpace();
    if (!this.#text.startsWith("/*", this.#at)) return false;
    const end = this.#text.indexOf("*/", this.#at + 2);
    if (end < 0) throw this.#invalid(open, "a comment is not closed");
    this.#at = end + 2;
    this.#skipSpace();
    if (!this.#skipClose()) throw this.#invalid(open, "a comment must end its action");
    return true;
  }

  #skipSpace(): void {
    while (isSpace(this.#text[this.#at])) this.#at++;
  }

  #skipClose(): boolean {
    const { right } = this.#delimiters;
    const trims = isSpace(this.#text[this.#at - 1]) && this.#text.startsWith(`-${right}`, this.#at);
    if (!trims && !this.#text.startsWith(right, this.#at)) return false;
    this.#at += right.length + (trims ? 1 : 0);
    if (trims) this.#skipSpace();
    return true;
  }

  #inAction(open: number): Token {
    const before = this.#at;
    this.#skipSpace();
    const at = this.#at;
    if (this.#skipClose()) {
      this.#action = undefined;
      return { kind: "close", at };
    }
    const first = this.#text[at];
    if (first === undefined) throw this.#invalid(open, "an action is not closed");
    if ("\"'`".includes(first)) return { kind: "constant", at, value: this.#quoted(first) };
    const number = this.#match(NUMBER);
    if (number !== "") return { kind: "constant", at, value: this.#number(number, at) };
    const name = this.#match(NAME);
    if (first === ".") return { kind: "field", at, text: name.slice(1), attached: at === before };
    if (name !== "") return { kind: first === "$" ? "variable" : "word", at, text: name };
    const sign = this.#match(SIGN);
    if (sign !== "") return { kind: "sign", at, text: sign };
    const hint = first === "-" && at === before ? '; a key with "-" is read with index, such as index . "my-key"' : "";
    throw this.#invalid(at, `it contains a character that has no meaning in an action${hint}`);
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const text = pattern.exec(this.#text)?.[0] ?? "";
    this.#at += text.length;
    return text;
  }

  #quoted(mark: string): Value {
    const at = this.#at;
    let end = at + 1;
    for (; this.#text[end] !== mark; end += mark !== "`" && this.#text[end] === "\\" ? 2 : 1) {
      if (end >= this.#text.length || (mark !== "`" && this.#text[end] === "\n")) {
        throw this.#invalid(at, "a text in quotes is not closed");
      }
    }
    this.#at = end + 1;
    const body = this.#text.slice(at + 1, end);
    const text = mark === "`" ? body.replaceAll("\r", "") : unquote(body);
    if (text === undefined) throw this.#invalid(at, "a text in quotes has an unknown escape");
    if (mark !== "'") return text;
    if (Array.from(text).length !== 1) throw this.#invalid(at, "single quotes hold one character; use double quotes");
    return BigInt(rawByteOf(text) ?? text.codePointAt(0) ?? 0);
  }

  #number(text: string, at: number): Value {
    const integer = parseInteger(text);
    if (integer !== undefined && fitsInt64(integer)) return integer;
    const real = /[.eE]/.test(text) ? parseFloat64(text.replaceAll("_", "")) : undefined;
    if (real === undefined) throw this.#invalid(at, "a number is malformed or too large");
    return real;
  }

  #invalid(at: number, reason: string): TemplateError {
    return new TemplateError(this.#source, at, reason);
  }
}
