/** Decodes the parts of a text that are escaped or encoded, and remembers where each part came from. */

/** A decoded part of a text. */
export interface Piece {
  readonly text: string;
  /** The offset of its first character in the original. */
  readonly offset: number;
  /** The part of the original in which the same secret may also be found without decoding. */
  readonly start: number;
  readonly end: number;
}

const ESCAPE = /\\(?:u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|u[\da-fA-F]{4}|x[\da-fA-F]{2}|[\\"'/bfnrt])/g;
const PERCENT = /%[\da-fA-F]{2}/g;
const CONTROLS: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };
/** Tools wrap base64 at 60, 64 or 76 characters. */
const RUN_MIN = 40;
const LINE_BREAK = /\r?\n[ \t]{0,64}/y;
const IS_BASE64 = Uint8Array.from({ length: 256 }, (_, code) => Number(/[A-Za-z\d+/]/.test(String.fromCharCode(code))));

/** Returns the pieces in order of their kind. A piece that continues in the next one does not end with a line break. */
export function decodedPieces(text: string): readonly Piece[] {
  return [
    ...decodedLines(text, "\\", (line) => line.replace(ESCAPE, unescaped)),
    ...decodedLines(text, "%", (line) => line.replace(PERCENT, (code) => byteOf(code.slice(1)))),
    ...base64Pieces(text),
  ];
}

function* decodedLines(text: string, marker: string, decode: (line: string) => string): Generator<Piece> {
  for (let at = text.indexOf(marker); at >= 0; ) {
    const start = text.lastIndexOf("\n", at) + 1;
    const lineEnd = text.indexOf("\n", at);
    const end = lineEnd < 0 ? text.length : lineEnd;
    const decoded = decode(text.slice(start, end));
    if (decoded.length < end - start) yield { text: `${decoded}\n`, offset: start, start, end };
    at = text.indexOf(marker, end);
  }
}

function unescaped(sequence: string): string {
  const kind = sequence.charAt(1);
  if (kind === "x") return byteOf(sequence.slice(2));
  if (kind !== "u") return CONTROLS[kind] ?? kind;
  return Buffer.from(JSON.parse(`"${sequence}"`) as string).toString("latin1");
}

function byteOf(hex: string): string {
  return String.fromCharCode(Number.parseInt(hex, 16));
}

/** Yields wrapped base64 without its line breaks, and the content of base64 that encodes text. */
function* base64Pieces(text: string): Generator<Piece> {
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
    if (/^[\t\n\r -~]*$/.test(atob(text.slice(start, start + RUN_MIN)))) {
      const decoded = Buffer.from(lines.map((line) => line.text).join(""), "base64").toString("latin1");
      yield { text: `${decoded}\n`, offset: start, start, end };
    }
    start = end + 1;
  }
}
