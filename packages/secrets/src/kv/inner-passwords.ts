/** Finds the passwords in URLs and connection strings. The text does not name its dialect, so the reading of each counts. */
import { unescape as decoded } from "node:querystring";

const SEARCHED_MAX = 4096;
const READINGS_MAX = 64;
const URL_USER = /:\/\/[^\s/:]{0,128}:(?=[^\s@]{0,4096}@|\D[^\n@]{0,4096}@)/g;
const KEYWORD = /(?:password|pwd)[ \t]{0,32}=[ \t]{0,32}/gi;
const EMPTY = /^(?:""|''|``|\{\})? *$/;
/** As in `sqlserver://db:1433;user=a@b`, where the colon begins no password. */
const PORT_AND_SETTING = /^\d{1,5}[;/?][^=@]*=/;
const DOUBLED_QUOTES = /^(?:"(?:[^"]|"")*"|'(?:[^']|'')*'|\{(?:[^}]|\}\})*\}|`[^`]*`)/;
const BACKSLASHES = /^(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|((?:[^\s"'\\]|\\.)(?:[^\s\\]|\\.)*))/;

export function innerPasswords(value: string): readonly string[] {
  const found = new Set<string>();
  for (const one of writtenIn(value.slice(0, SEARCHED_MAX))) {
    if (!EMPTY.test(one)) for (const form of [one, decoded(one), decoded(one.replaceAll("+", " "))]) found.add(form);
    if (found.size >= READINGS_MAX) break;
  }
  return [...found];
}

function* writtenIn(text: string): Generator<string> {
  const linesAfter = (start: RegExp): readonly string[] =>
    Array.from(text.matchAll(start), (match) => text.slice(match.index + match[0].length).split(/[\r\n]/, 1)[0] ?? "");
  for (const rest of linesAfter(URL_USER))
    if (!PORT_AND_SETTING.test(rest) || rest.search(KEYWORD) < 0) yield* inUrl(rest);
  for (const rest of linesAfter(KEYWORD)) yield* new Set(inSetting(rest));
}

/** The password and the query may both have an `@` that is not encoded. */
function inUrl(rest: string): readonly string[] {
  const ends = Array.from(rest.matchAll(/@/g), ({ index }) => index);
  return [...ends.slice(0, 3), ...ends.slice(-1)].map((end) => rest.slice(0, end));
}

function inSetting(rest: string): readonly string[] {
  const quoted = DOUBLED_QUOTES.exec(rest)?.[0] ?? "";
  const quote = quoted.slice(-1);
  const escaped = BACKSLASHES.exec(rest)?.slice(1).join("") ?? "";
  const plain = Array.from(` &;,"'`, (end) => rest.split(end, 1)[0]?.trimEnd() ?? "");
  return [rest, ...plain, quoted.slice(1, -1).replaceAll(quote + quote, quote), escaped.replace(/\\(.)/g, "$1")];
}
