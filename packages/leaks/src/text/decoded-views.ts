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

/** Base64 of at least `RUN_MIN` characters, which may be wrapped. */
interface Run {
  readonly lines: readonly { readonly text: string; readonly offset: number }[];
  readonly start: number;
  readonly end: number;
  /** What its first bytes are; undefined for other binary data. */
  readonly content: "gzip" | "text" | "utf-16" | undefined;
}

const ESCAPE =
  /\\(?:u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|u[\da-fA-F]{4}|U000[\da-fA-F]{5}|x[\da-fA-F]{2}|[0-3][0-7]{2}|[bfnrt -/:-@[-`{-~])/g;
const PERCENT = /%[\da-fA-F]{2}/g;
const ENTITY = /&(?:#\d{1,6}|#[xX][\da-fA-F]{1,5}|amp|lt|gt|quot|apos);/g;
const CONTROLS: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };
const ENTITIES: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };
const GZIP_IN_BASE64 = "H4sI";
/** Tools wrap base64 at 60, 64 or 76 characters. */
const RUN_MIN = 40;
/** A line that begins with a name or a token, such as `key:` or `hvs.a`, does not continue base64. */
const LINE_BREAK = /\r?\n[ \t]{0,64}(?![A-Za-z\d]{1,39}(?::|[._-]\w))/y;
/** A line break with its indentation is no longer. */
const GAP_MAX = 80;
const IS_BASE64 = tableOf(/[A-Za-z\d+/]/);
/** The characters of base64 that is wrapped or escaped. */
const MAY_BE_BASE64 = tableOf(/[A-Za-z\d+/\\% \t\r\n]/);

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

/**
 * Returns an offset at or before the start of the base64 in which `bytes` end, if it encodes text or gzip. Such base64 can
 * only be decoded from its start, so a reader must not cut it.
 */
export function openBase64At(bytes: Buffer): number | undefined {
  let from = bytes.length;
  while (from > 0 && MAY_BE_BASE64[bytes[from - 1] as number] === 1) from--;
  const tail = percentDecoded(withoutEscapes(bytes.toString("latin1", from)));
  const last = [...base64Runs(tail)].at(-1);
  return last?.content !== undefined && tail.length - last.end <= GAP_MAX ? from + last.start : undefined;
}

function tableOf(characters: RegExp): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, code) => Number(characters.test(String.fromCharCode(code))));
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
  const bytesOf = (lines: Run["lines"]): Buffer => Buffer.from(lines.map((line) => line.text).join(""), "base64");
  for (const { lines, start, end, content } of base64Runs(text)) {
    if (lines.length > 1) {
      for (const line of lines) yield { ...line, start, end };
      yield { text: "\n", offset: end, start, end };
    }
    const place = { offset: start, start, end };
    if (content === "gzip") {
      // After base64 without padding, the first word of the next line looks like its last line.
      const whole = gunzip(bytesOf(lines));
      const inflated = whole.length === 0 && lines.length > 1 ? gunzip(bytesOf(lines.slice(0, -1))) : whole;
      yield { ...place, text: `${inflated.toString("latin1")}\n`, isCompressed: true };
    } else if (content === "text") {
      yield { ...place, text: `${bytesOf(lines).toString("latin1")}\n` };
    } else if (content === "utf-16") {
      yield { ...place, text: `${Buffer.from(bytesOf(lines).toString("utf16le")).toString("latin1")}\n` };
    }
  }
}

function* base64Runs(text: string): Generator<Run> {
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
    yield { lines, start, end, content: contentOf(text.slice(start, start + RUN_MIN)) };
    start = end + 1;
  }
}

function contentOf(base64: string): Run["content"] {
  if (base64.startsWith(GZIP_IN_BASE64)) return "gzip";
  const head = atob(base64);
  if (/^[\t\n\r -~]*$/.test(head)) return "text";
  return /^(?:\xff\xfe)?(?:[\t\n\r -~]\0)*$/.test(head) ? "utf-16" : undefined;
}
