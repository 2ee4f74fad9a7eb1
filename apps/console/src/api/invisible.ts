/** Finds the characters of a text that a reader cannot see. */

/** Controls, format characters, spaces other than the usual one, and letters that draw nothing. */
const INVISIBLE = /(?![ \n])[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/u;
/** A joiner or a variation selector is a visible part of the emoji before it. */
const PART_OF_EMOJI = /[\p{Extended_Pictographic}\p{Emoji_Modifier}](?:\ufe0f\u200d?|\u200d)$/u;

const NAMES: Readonly<Record<string, string>> = {
  " ": "space",
  "\n": "line break",
  "\r": "carriage return",
  "\t": "tab",
  "\u00a0": "no-break space",
  "\u00ad": "soft hyphen",
  "\u200b": "zero-width space",
  "\ufeff": "byte order mark",
};

/** A run of visible text, or one invisible character with its name. */
export interface Piece {
  readonly text: string;
  readonly name?: string;
}

/** True for a character that is invisible wherever it stands. */
export function isInvisible(character: string): boolean {
  return INVISIBLE.test(character);
}

/**
 * Splits a text at its invisible characters. Spaces and line breaks count only at either end. A text of several lines,
 * such as PEM, may end in one line break and be indented with tabs.
 */
export function piecesOf(text: string): readonly Piece[] {
  const characters = Array.from(text);
  const isDrawn = characters.map((character, at) => {
    if (!isInvisible(character)) return character !== " " && character !== "\n";
    return PART_OF_EMOJI.test(characters.slice(Math.max(at - 2, 0), at + 1).join(""));
  });
  const [first, last] = [isDrawn.indexOf(true), isDrawn.lastIndexOf(true)];
  const hasLines = characters.slice(first, last).includes("\n");
  const isUsual = (character: string, at: number): boolean => {
    if (isDrawn[at]) return true;
    if (at > first && at < last) return !isInvisible(character) || (hasLines && character === "\t");
    return hasLines && character === "\n" && at === last + (characters[at - 1] === "\r" ? 2 : 1);
  };
  const pieces: Piece[] = [];
  let run = "";
  for (const [at, character] of characters.entries()) {
    if (isUsual(character, at)) run += character;
    else {
      pieces.push({ text: run }, { text: character, name: nameOf(character) });
      run = "";
    }
  }
  return [...pieces, { text: run }].filter((piece) => piece.text !== "");
}

/** Lists the invisible characters of a text, as in "a tab, and a line break at the end". Empty if it has none. */
export function invisibleIn(text: string): string {
  const pieces = piecesOf(text);
  const first = pieces.findIndex(({ name }) => name === undefined);
  const last = pieces.findLastIndex(({ name }) => name === undefined);
  const found = pieces.flatMap(({ name }, at) => {
    const place = first < 0 ? "" : at < first ? " at the start" : at > last ? " at the end" : "";
    return name === undefined ? [] : `${name.startsWith("U+") ? "the character" : "a"} ${name}${place}`;
  });
  return new Intl.ListFormat("en").format(new Set(found));
}

/** Returns the text without the characters that `invisibleIn` lists. A blank between two words becomes a space. */
export function withoutInvisible(text: string): string {
  const kept = piecesOf(text).map(({ text: part, name }) =>
    name === undefined ? part : /^[\t\p{Zs}]$/u.test(part) ? " " : "",
  );
  const joined = kept.join("").trim();
  return text.endsWith("\n") && joined.includes("\n") ? `${joined}\n` : joined;
}

/** Gives edited text the line breaks that it had before, because a text area turns each CRLF into LF. */
export function withBreaksOf(before: string, edited: string): string {
  return before.includes("\r\n") && !/(?<!\r)\n/.test(before) ? edited.replaceAll("\n", "\r\n") : edited;
}

function nameOf(character: string): string {
  return NAMES[character] ?? `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0")}`;
}
