/** Decodes the parts of a text that are escaped or encoded, and remembers where each part came from. */
import { isUtf8 } from "node:buffer";

/** A decoded part of a text. */
export interface Piece {
  readonly text: string;
  /** The offset of its first character in the original. */
  readonly offset: number;
  /** The part of the original in which the same secret may also be found without decoding. */
  readonly start: number;
  readonly end: number;
  /** True if the offsets in `text` say nothing about those in the original. */
  readonly isCompressed?: boolean;
}

/** Returns the content of gzip data, or as much of it as can be read. */
export type Gunzip = (bytes: Buffer) => Buffer;

const ESCAPE =
  /\\(?:u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|u[\da-fA-F]{4}|U000[\da-fA-F]{5}|x[\da-fA-F]{2}|[0-3][0-7]{2}|[bfnrt -/:-@[-`{-~])/g;
const PERCENT = /%[\da-fA-F]{2}/g;
const ENTITY = /&(?:#\d{1,6}|#[xX][\da-fA-F]{1,5}|amp|lt|gt|quot|apos);/g;
const CONTROLS: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };
const ENTITIES: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };
const GZIP_IN_BASE64 = "H4sI";
/** Tools wrap base64 at 60, 64 or 76 characters. */
const RUN_MIN = 40;
const LINE_BREAK = /\r?\n[ \t]{0,64}/y;
const IS_BASE64 = Uint8Array.from({ length: 256 }, (_, code) => Number(/[A-Za-z\d+/]/.test(String.fromCharCode(code))));

/** Returns the pieces in order of their kind. A piece that continues in the next one does not end with a line break. */
export function decodedPieces(text: string, gunzip: Gunzip): readonly Piece[] {
  return [
    ...decodedLines(text, /\\/g, withoutEscapes),
    ...decodedLines(text, PERCENT, percentDecoded),
    ...decodedLines(text, ENTITY, (line) => line.replace(ENTITY, characterOf)),
    ...base64Pieces(text, gunzip),
  ];
}

/** Decodes the backslashes of JSON, YAML, shells, SQL and properties files. */
export function withoutEscapes(text: string): string {
  return text.replace(ESCAPE, unescaped);
}

export function percentDecoded(text: string): string {
  return text.replace(PERCENT, (code) => byteOf(code.slice(1)));
}

/** Returns the content of a value that is base64 of text. */
export function textInBase64(value: string): string | undefined {
  const bytes = /^[\w+/-]{6,}={0,2}$/.test(value) ? Buffer.from(value, "base64") : undefined;
  const text = bytes !== undefined && isUtf8(bytes) ? bytes.toString("latin1") : undefined;
  return text !== undefined && /^[\t\n\r -~\x80-\xff]*$/.test(text) ? text : undefined;
}

function* decodedLines(text: string, marker: RegExp, decode: (line: string) => string): Generator<Piece> {
  const next = (from: number): number => {
    marker.lastIndex = from;
    return marker.exec(text)?.index ?? -1;
  };
  for (let at = next(0); at >= 0; ) {
    const start = text.lastIndexOf("\n", at) + 1;
    const lineEnd = text.indexOf("\n", at);
    const end = lineEnd < 0 ? text.length : lineEnd;
    const decoded = decode(text.slice(start, end));
    if (decoded.length < end - start) yield { text: `${decoded}\n`, offset: start, start, end };
    at = next(end);
  }
}

function unescaped(sequence: string): string {
  const kind = sequence.charAt(1);
  if (kind === "x") return byteOf(sequence.slice(2));
  if (kind === "U") return utf8Of(Number.parseInt(sequence.slice(2), 16));
  if (kind >= "0" && kind <= "3") return String.fromCharCode(Number.parseInt(sequence.slice(1), 8));
  if (kind !== "u") return CONTROLS[kind] ?? kind;
  return Buffer.from(JSON.parse(`"${sequence}"`) as string).toString("latin1");
}

function characterOf(entity: string): string {
  const name = entity.slice(1, -1);
  return ENTITIES[name] ?? utf8Of(Number(`0${name.slice(1)}`));
}

function utf8Of(codePoint: number): string {
  return Buffer.from(String.fromCodePoint(codePoint)).toString("latin1");
}

function byteOf(hex: string): string {
  return String.fromCharCode(Number.parseInt(hex, 16));
}

/** Yields wrapped base64 without its line breaks, and the content of base64 that encodes text or gzip. */
function* base64Pieces(text: string, gunzip: Gunzip): Generator<Piece> {
  const isBase64 = (at: number): boolean => IS_BASE64[text.charCodeAt(at)] === 1;
  const endOfRun = (from: number): number => {
    let at = from;
    while (at < text.length && isBase64(at)) at++;
    return at;
  };
  // A run that begins at `start` must reach `start + RUN_MIN`, so most characters are never looked at.
  for (let start = 0; start + RUN_MIN <= text.length; ) {
    let back = start + RUN_MIN - 1;
    while (back >= start && isBase64(back)) back--;
    if (back >= start) {
      start = back + 1;
      continue;
    }
    const lines: { readonly text: string; readonly offset: number }[] = [];
    let end = start;
    for (let offset = start; offset >= 0 && isBase64(offset); ) {
      end = endOfRun(offset);
      lines.push({ text: text.slice(offset, end), offset });
      LINE_BREAK.lastIndex = end;
      offset = end - offset >= RUN_MIN && LINE_BREAK.test(text) ? LINE_BREAK.lastIndex : -1;
    }
    if (lines.length > 1) {
      for (const line of lines) yield { ...line, start, end };
      yield { text: "\n", offset: end, start, end };
    }
    const head = atob(text.slice(start, start + RUN_MIN));
    const bytes = (): Buffer => Buffer.from(lines.map((line) => line.text).join(""), "base64");
    const place = { offset: start, start, end };
    if (text.startsWith(GZIP_IN_BASE64, start)) {
      yield { ...place, text: `${gunzip(bytes()).toString("latin1")}\n`, isCompressed: true };
    } else if (/^[\t\n\r -~]*$/.test(head)) {
      yield { ...place, text: `${bytes().toString("latin1")}\n` };
    } else if (/^(?:\xff\xfe)?(?:[\t\n\r -~]\0)*$/.test(head)) {
      yield { ...place, text: `${Buffer.from(bytes().toString("utf16le")).toString("latin1")}\n` };
    }
    start = end + 1;
  }
}
