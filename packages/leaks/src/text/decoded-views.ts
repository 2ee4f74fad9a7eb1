/** Decodes the parts of a text that are escaped or encoded, and remembers where each part came from. */
import { isUtf8 } from "node:buffer";
import { constants, gunzipSync } from "node:zlib";
import { decoded, ESCAPINGS, escapedLines, percentDecoded, withoutEscapes } from "./escapings.ts";

/** The number of encodings around a value, such as JSON in base64 in JSON. */
export const DEPTH_MAX = 3;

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
export interface Run {
  readonly lines: readonly { readonly text: string; readonly offset: number }[];
  readonly start: number;
  readonly end: number;
  /** What its first bytes are; undefined for other binary data. */
  readonly content: "gzip" | "text" | "utf-16" | undefined;
}

/** The gzip data in the base64 of one text may expand to this size in all. */
const INFLATED_MIB_MAX = 32;
/** A line of Latin text in UTF-16 of either byte order, inside other data. */
const WIDE_LINE = /(?:[\t -~]\0){8,}(?:[\t -~]$)?/g;
const GZIP_IN_BASE64 = "H4sI";
/** Tools wrap base64 at 60, 64 or 76 characters. */
export const RUN_MIN = 40;
/** A line that begins with a name or a token, such as `key:` or `hvs.a`, does not continue base64. */
const LINE_BREAK = /\r?\n[ \t]{0,64}(?![A-Za-z\d]{1,39}(?::|[._-]\w))/y;
/** A line break with its indentation is no longer. */
const GAP_MAX = 80;
const IS_BASE64 = tableOf(/[A-Za-z\d+/]/);
/** The characters of base64 that is wrapped or escaped. */
const MAY_BE_BASE64 = tableOf(/[A-Za-z\d+/\\% \t\r\n]/);

/** Returns the pieces in order of their kind. A piece that continues in the next one does not end with a line break. */
export function decodedPieces(text: string, gunzip: Gunzip): readonly Piece[] {
  const lines = ESCAPINGS.flatMap((escaping) =>
    escapedLines(text, escaping).map(([start, end]) => ({
      text: `${decoded(text.slice(start, end), escaping)}\n`,
      offset: start,
      start,
      end,
    })),
  );
  return [...lines, ...base64Pieces(text, gunzip), ...widePieces(text)];
}

/** Returns a `Gunzip` for one text. It calls `onUnread` once if the text expands too much. */
export function boundedGunzip(onUnread?: (reason: string) => void): Gunzip {
  let left = INFLATED_MIB_MAX * 2 ** 20;
  return (bytes) => {
    try {
      // Data that is cut short still yields its beginning.
      const content = gunzipSync(bytes, { maxOutputLength: Math.max(1, left), finishFlush: constants.Z_SYNC_FLUSH });
      left -= content.length;
      return content;
    } catch (error) {
      // Any other error means that the text only begins like gzip.
      if (error instanceof RangeError && left >= 0) {
        onUnread?.(`its base64 has gzip data of more than ${INFLATED_MIB_MAX} MiB`);
        left = -1;
      }
      return Buffer.alloc(0);
    }
  };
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
  const last = base64Runs(tail).at(-1);
  return last?.content !== undefined && tail.length - last.end <= GAP_MAX ? from + last.start : undefined;
}

export function base64Runs(text: string): Run[] {
  const runs: Run[] = [];
  for (let start = nextRun(text, 0); start < text.length; ) {
    const lines: { readonly text: string; readonly offset: number }[] = [];
    let end = start;
    for (let offset = start; offset >= 0 && isBase64(text, offset); ) {
      for (end = offset; isBase64(text, end); ) end++;
      lines.push({ text: text.slice(offset, end), offset });
      LINE_BREAK.lastIndex = end;
      offset = end - offset >= RUN_MIN && LINE_BREAK.test(text) ? LINE_BREAK.lastIndex : -1;
    }
    runs.push({ lines, start, end, content: contentOf(text.slice(start, start + RUN_MIN)) });
    start = nextRun(text, end + 1);
  }
  return runs;
}

/** True if more text could continue the run, on its last line or on the next. */
export function isOpenRun(text: string, { lines, end }: Run): boolean {
  if (end === text.length) return true;
  const isFull = (lines.at(-1)?.text.length ?? 0) >= RUN_MIN;
  return isFull && text.length - end <= GAP_MAX && /^\r?(?:\n[ \t]*)?$/.test(text.slice(end));
}

/** Returns the characters at the end of a text that more text could make a run. */
export function shortRunAtEnd(text: string): Run | undefined {
  let start = text.length;
  while (isBase64(text, start - 1)) start--;
  if (start === text.length) return undefined;
  const run = text.slice(start);
  // Eight characters are whole bytes, and whole characters of UTF-16.
  const content = contentOf(run.slice(0, run.length - (run.length % 8)));
  return { lines: [{ text: run, offset: start }], start, end: text.length, content };
}

/** Returns the text that a run encodes, as UTF-8 and unpacked. */
export function contentIn({ lines, content }: Run, gunzip: Gunzip): string {
  const bytesOf = (some: Run["lines"]): Buffer => Buffer.from(some.map((line) => line.text).join(""), "base64");
  if (content === "utf-16") return Buffer.from(bytesOf(lines).toString("utf16le")).toString("latin1");
  if (content !== "gzip") return bytesOf(lines).toString("latin1");
  // After base64 without padding, the first word of the next line looks like its last line.
  const whole = gunzip(bytesOf(lines));
  return (whole.length === 0 && lines.length > 1 ? gunzip(bytesOf(lines.slice(0, -1))) : whole).toString("latin1");
}

/** Yields wrapped base64 without its line breaks, and the content of base64 that encodes text or gzip. */
function* base64Pieces(text: string, gunzip: Gunzip): Generator<Piece> {
  for (const run of base64Runs(text)) {
    const { lines, start, end, content } = run;
    if (lines.length > 1) {
      for (const line of lines) yield { ...line, start, end };
      yield { text: "\n", offset: end, start, end };
    }
    if (content !== undefined)
      yield { text: `${contentIn(run, gunzip)}\n`, offset: start, start, end, isCompressed: content === "gzip" };
  }
}

function* widePieces(text: string): Generator<Piece> {
  if (!text.includes("\0")) return;
  for (const { 0: line, index } of text.matchAll(WIDE_LINE))
    yield { text: `${line.replaceAll("\0", "")}\n`, offset: index, start: index, end: index + line.length };
}

/** A run that begins at `start` must reach `start + RUN_MIN`, so most characters are never looked at. */
function nextRun(text: string, from: number): number {
  for (let start = from; start + RUN_MIN <= text.length; ) {
    let back = start + RUN_MIN - 1;
    while (back >= start && IS_BASE64[text.charCodeAt(back)] === 1) back--;
    if (back < start) return start;
    start = back + 1;
  }
  return text.length;
}

function isBase64(text: string, at: number): boolean {
  return at >= 0 && at < text.length && IS_BASE64[text.charCodeAt(at)] === 1;
}

function contentOf(base64: string): Run["content"] {
  if (base64.startsWith(GZIP_IN_BASE64)) return "gzip";
  // No text has a digit at the start of its first groups, and nearly every hash in hex has.
  if (/^(?:.{4}){0,9}\d/.test(base64)) return undefined;
  const head = atob(base64);
  if (/^[\t\n\r -~]*$/.test(head)) return "text";
  return /^(?:\xff\xfe)?(?:[\t\n\r -~]\0)*$/.test(head) ? "utf-16" : undefined;
}

/** Returns a table that has 1 for each byte that passes the test. */
export function tableOf(characters: Pick<RegExp, "test">): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, code) => Number(characters.test(String.fromCharCode(code))));
}
