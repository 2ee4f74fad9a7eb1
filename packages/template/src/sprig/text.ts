/** Sprig's functions on strings. Lengths and offsets count bytes. */
import type { Budget } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { quote } from "../format/quote.ts";
import {
  join,
  repeat,
  replaceAll,
  split,
  TRIM_AFFIXES,
  TRIM_CHARACTERS,
  toLower,
  toUpper,
  trimSpace,
} from "../helpers/strings.ts";
import { type Functions, fn, variadic } from "../values/function.ts";
import { byteLength, sliceBytes } from "../values/text.ts";
import { StringMap } from "../values/value.ts";
import { stringOf, stringsOf } from "./conversions.ts";

export const TEXT_FUNCTIONS: Functions = {
  ...TRIM_AFFIXES,
  trim: fn(["string"], (_call, text) => trimSpace(text)),
  trimAll: TRIM_CHARACTERS,
  trimall: TRIM_CHARACTERS,
  upper: fn(["string"], (_call, text) => toUpper(text)),
  lower: fn(["string"], (_call, text) => toLower(text)),
  title: fn(["string"], (_call, text) => text.replace(/(?<=^|[^\w\P{ASCII}]|\s)\p{L}/gu, toUpper)),
  untitle: fn(["string"], (_call, text) => text.replace(/(?<!\S)\p{L}/gu, toLower)),
  snakecase: fn(["string"], (_call, text) => separateWords(text, "_")),
  kebabcase: fn(["string"], (_call, text) => separateWords(text, "-")),
  camelcase: fn(["string"], (_call, text) =>
    text.replace(
      /(?:^|(?<=[^ _-])[ _-])([^ _-])([^ _-]*)/gu,
      (_word, first: string, rest: string) => toUpper(first) + toLower(rest),
    ),
  ),
  nospace: fn(["string"], (_call, text) => text.replace(/\p{White_Space}/gu, "")),
  initials: fn(["string"], (_call, text) => (text.match(/(?<!\S)\S/gu) ?? []).join("")),
  repeat: fn(["int", "string"], ({ budget }, count, text) => repeat(text, count, budget)),
  substr: fn(["int", "int", "string"], (_call, start, end, text) => {
    const length = byteLength(text);
    const to = start >= 0 && (end < 0 || end > length) ? length : Number(end);
    const from = Math.max(0, Number(start));
    if (from > to || to > length) throw new FunctionError("an index is out of range");
    return sliceBytes(text, from, to);
  }),
  trunc: fn(["int", "string"], (_call, length, text) =>
    length < 0 ? sliceBytes(text, Number(length)) : sliceBytes(text, 0, Number(length)),
  ),
  abbrev: fn(["int", "string"], (_call, width, text) => abbreviated(text, Number(width))),
  abbrevboth: fn(["int", "int", "string"], (_call, offset, given, text) => {
    const [length, width] = [byteLength(text), Number(given)];
    if (width < (offset > 0 ? 7 : 4) || length <= width) return text;
    const start = Math.min(Number(offset), length - width + 3);
    return start <= 4 ? abbreviated(text, width) : `...${abbreviated(sliceBytes(text, start, length), width - 3)}`;
  }),
  swapcase: fn(["string"], ({ budget }, text) => {
    budget.spend(text.length / 8);
    // Go changes single characters, so ß stays.
    return text.replace(/[\p{Lu}\p{Lt}\p{Ll}]/gu, (one) => {
      const other = /\p{Ll}/u.test(one) ? one.toUpperCase() : one.toLowerCase();
      return other.length === one.length ? other : one;
    });
  }),
  hello: fn([], () => "Hello!"),
  wrap: fn(["int", "string"], ({ budget }, width, text) => join(wrap(text, Number(width), false), "\n", budget)),
  wrapWith: fn(["int", "string", "string"], ({ budget }, width, separator, text) =>
    join(wrap(text, Number(width), true), separator || "\n", budget),
  ),
  contains: fn(["string", "string"], (_call, part, text) => text.includes(part)),
  hasPrefix: fn(["string", "string"], (_call, prefix, text) => text.startsWith(prefix)),
  hasSuffix: fn(["string", "string"], (_call, suffix, text) => text.endsWith(suffix)),
  quote: variadic([], "any", ({ budget }, ...values) =>
    stringsOf(values, budget)
      .map((text) => quote(text))
      .join(" "),
  ),
  squote: variadic([], "any", ({ budget }, ...values) =>
    stringsOf(values, budget)
      .map((text) => `'${text}'`)
      .join(" "),
  ),
  cat: variadic([], "any", ({ budget }, ...values) => stringsOf(values, budget).join(" ")),
  indent: fn(["int", "string"], ({ budget }, width, text) => indent(text, width, budget)),
  nindent: fn(["int", "string"], ({ budget }, width, text) => `\n${indent(text, width, budget)}`),
  replace: fn(["string", "string", "string"], ({ budget }, from, to, text) => replaceAll(text, { from, to }, budget)),
  plural: fn(["string", "string", "int"], (_call, one, many, count) => (count === 1n ? one : many)),
  toString: fn(["any"], ({ budget }, value) => stringOf(value, budget)),
  toStrings: fn(["any"], ({ budget }, value) => stringsOf(value, budget)),
  join: fn(["string", "any"], ({ budget }, separator, value) => join(stringsOf(value, budget), separator, budget)),
  splitList: fn(["string", "string"], ({ budget }, separator, text) => split(text, separator, budget)),
  split: fn(["string", "string"], ({ budget }, separator, text) => numbered(split(text, separator, budget), budget)),
  splitn: fn(["string", "int", "string"], ({ budget }, separator, count, text) => {
    const parts = count === 0n ? [] : split(text, separator, budget);
    if (count > 0 && parts.length > count) parts.push(parts.splice(Number(count) - 1).join(separator));
    return numbered(parts, budget);
  }),
  regexQuoteMeta: fn(["string"], (_call, text) => text.replace(/[\\.+*?()|[\]{}^$]/g, "\\$&")),
};

function indent(text: string, width: bigint, budget: Budget): string {
  const margin = repeat(" ", width, budget);
  return margin + replaceAll(text, { from: "\n", to: `\n${margin}` }, budget);
}

/** Returns a map with the keys `_0`, `_1` and so on. */
function numbered(parts: readonly string[], budget: Budget): StringMap {
  budget.spend(parts.length);
  return new StringMap(parts.map((part, i) => [`_${i}`, part]));
}

/** Turns "HTTPServer name" into "http_server_name". */
function separateWords(text: string, separator: string): string {
  return toLower(text.replace(/[ _-]|(?<=[\p{Ll}\d])(?=\p{Lu})|(?<=\p{Lu})(?=\p{Lu}\p{Ll})/gu, separator));
}

/** Breaks the text into lines at spaces. A word that is too long is cut only if `cuts` is set. */
function wrap(text: string, wanted: number, cuts: boolean): string[] {
  const width = Math.max(1, wanted);
  const lines: string[] = [];
  let at = 0;
  while (text.length - at > width) {
    if (text[at] === " ") {
      at++;
      continue;
    }
    const space = text.slice(at, at + width + 1).lastIndexOf(" ");
    const end = space >= 0 ? at + space : cuts ? at + width : text.indexOf(" ", at + width);
    if (end < 0) break;
    lines.push(text.slice(at, end));
    at = text[end] === " " ? end + 1 : end;
  }
  return [...lines, text.slice(at)];
}

function abbreviated(text: string, width: number): string {
  return width < 4 || byteLength(text) <= width ? text : `${sliceBytes(text, 0, width - 3)}...`;
}
