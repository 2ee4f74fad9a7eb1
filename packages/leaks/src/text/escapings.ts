/** The ways in which a text spells single characters. The scan and the mask decode with the same ones. */

export interface Escaping {
  /** The character that begins a sequence. */
  readonly marker: string;
  readonly sequence: RegExp;
  /** Matches a text that further characters could make a sequence, or a longer one. */
  readonly beginning: RegExp;
  /** Returns the bytes for which a sequence stands, one in each character. */
  readonly decode: (sequence: string) => string;
}

/** The length of the longest sequence. */
export const SEQUENCE_MAX = 12;
const CONTROLS: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };
const ENTITIES: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

const BACKSLASH: Escaping = {
  marker: "\\",
  sequence:
    /\\(?:u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}|u[\da-fA-F]{4}|U000[\da-fA-F]{5}|x[\da-fA-F]{2}|[0-3][0-7]{2}|[bfnrt -/:-@[-`{-~])/g,
  beginning:
    /^\\(?:u[dD][89abAB][\da-fA-F]{2}(?:\\(?:u[\da-fA-F]{0,3})?)?|u[\da-fA-F]{0,3}|U[\da-fA-F]{0,7}|x[\da-fA-F]?|[0-3][0-7]?)?$/,
  decode: unescaped,
};
const PERCENT: Escaping = {
  marker: "%",
  sequence: /%[\da-fA-F]{2}/g,
  beginning: /^%[\da-fA-F]?$/,
  decode: (sequence) => byteOf(sequence.slice(1)),
};
const ENTITY: Escaping = {
  marker: "&",
  sequence: /&(?:#\d{1,6}|#[xX][\da-fA-F]{1,5}|amp|lt|gt|quot|apos);/g,
  beginning: /^&(?:#\d{0,6}|#[xX][\da-fA-F]{0,5}|[algq][a-z]{0,3})?$/,
  decode: (sequence) => ENTITIES[sequence.slice(1, -1)] ?? utf8Of(Number(`0${sequence.slice(2, -1)}`)),
};

export const ESCAPINGS: readonly Escaping[] = [BACKSLASH, PERCENT, ENTITY];

export function decoded(text: string, { sequence, decode }: Escaping): string {
  return text.replace(sequence, decode);
}

/** Decodes the backslashes of JSON, YAML, shells, SQL and properties files. */
export function withoutEscapes(text: string): string {
  return decoded(text, BACKSLASH);
}

export function percentDecoded(text: string): string {
  return decoded(text, PERCENT);
}

/** Returns the start and the end of each line that has a sequence, without its line break. */
export function escapedLines(text: string, { marker, sequence }: Escaping): [start: number, end: number][] {
  const lines: [number, number][] = [];
  for (let at = text.indexOf(marker); at >= 0; ) {
    sequence.lastIndex = at;
    if (!sequence.test(text)) break;
    const lineEnd = text.indexOf("\n", sequence.lastIndex);
    const end = lineEnd < 0 ? text.length : lineEnd;
    lines.push([text.lastIndexOf("\n", sequence.lastIndex - 1) + 1, end]);
    at = text.indexOf(marker, end);
  }
  sequence.lastIndex = 0;
  return lines;
}

/** Returns the offset of the sequence in which a text ends, or the length of the text. */
export function openSequenceAt(text: string, { marker, beginning }: Escaping): number {
  for (let at = text.indexOf(marker, text.length - SEQUENCE_MAX); at >= 0; at = text.indexOf(marker, at + 1)) {
    let first = at;
    // The second backslash of a pair begins nothing.
    while (marker === "\\" && text[first - 1] === marker) first--;
    if ((at - first) % 2 === 0 && beginning.test(text.slice(at))) return at;
  }
  return text.length;
}

function unescaped(sequence: string): string {
  const kind = sequence.charAt(1);
  if (sequence.length === 2) return CONTROLS[kind] ?? kind;
  if (kind === "x") return byteOf(sequence.slice(2));
  if (kind === "U") return utf8Of(Number.parseInt(sequence.slice(2), 16));
  if (kind !== "u") return String.fromCharCode(Number.parseInt(sequence.slice(1), 8));
  return Buffer.from(JSON.parse(`"${sequence}"`) as string).toString("latin1");
}

function utf8Of(codePoint: number): string {
  return Buffer.from(String.fromCodePoint(codePoint)).toString("latin1");
}

function byteOf(hex: string): string {
  return String.fromCharCode(Number.parseInt(hex, 16));
}
