/** Finds the password in a URL or a connection string. The text does not name its dialect, so the reading of each counts. */
import { unescape as decoded } from "node:querystring";

const SEARCHED_MAX = 4096;
const URL_USER = /:\/\/[^\s/:]{0,128}:(?=[^\s@]{0,4096}@|\D[^\n@]{0,4096}@)/;
const KEYWORD = /(?:password|pwd)[ \t]{0,32}=[ \t]{0,32}/i;
/** As in `sqlserver://db:1433;user=a@b`, where the colon begins no password. */
const PORT_AND_SETTING = /^\d{1,5}[;/?][^=@]*=/;
const DOUBLED_QUOTES = /^(?:"(?:[^"]|"")*"|'(?:[^']|'')*'|\{(?:[^}]|\}\})*\})/;
const BACKSLASHES = /^(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|((?:[^\s"'\\]|\\.)(?:[^\s\\]|\\.)*))/;

export function innerPasswords(value: string): readonly string[] {
  const text = value.slice(0, SEARCHED_MAX);
  const [afterUser, afterKeyword] = [lineAfter(URL_USER, text), lineAfter(KEYWORD, text)];
  const hasPort = afterKeyword !== "" && PORT_AND_SETTING.test(afterUser);
  const written = [...(hasPort ? [] : inUrl(afterUser)), ...inSetting(afterKeyword)];
  return [...new Set(written.flatMap((one) => [one, decoded(one), decoded(one.replaceAll("+", " "))]))].filter(Boolean);
}

function lineAfter(start: RegExp, text: string): string {
  const match = start.exec(text);
  return (match && text.slice(match.index + match[0].length).split(/[\r\n]/, 1)[0]) ?? "";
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
