/**
 * Narrows decoding to the lines in which an escape may belong to a needle, since most escapes of a log do not. Before the first
 * escape of an occurrence, the text equals its needle. So the decoded byte either follows three bytes as in some needle, or it is
 * among the first four of one. An escape that may be part of another, or of base64, always counts.
 */
import { RUN_MIN, tableOf } from "../text/decoded-views.ts";
import { ESCAPINGS, type Escaping, SEQUENCE_MAX } from "../text/escapings.ts";
import { wordsOf } from "./text-words.ts";
import type { Span } from "./word-filter.ts";

const GRAM_BYTES = 4;
const GRAM_BITS = 22;
const SPREAD = 0x9e3779b1;
/** The meanings of a marker other than `length << 8 | byte`. */
const [UNKNOWN, LITERAL, NESTED] = [0, 1, 2];
const QUOTE = 0x22;
const IS_MARKER = tableOf({ test: (character) => ESCAPINGS.some(({ marker }) => marker === character) });
const IN_RUN = tableOf(/[A-Za-z\d+/\r\n]/);
const IN_ESCAPED_RUN = tableOf(/[A-Za-z\d+/\r\n\\%&#;]/);
/** For each escaping, the meanings that follow from the two characters after its marker. */
const KNOWN = ESCAPINGS.map((escaping) => ({ escaping, meanings: new Uint16Array(2 ** 16) }));

export class EscapeFilter {
  readonly #hasByte = new Uint8Array(256);
  /** Has a bit for any four bytes in a row of a needle, and for each of its first four beginnings. */
  readonly #grams = new Int32Array(2 ** (GRAM_BITS - 5));

  /** Each needle has at least four characters, of which each is one byte. */
  constructor(needles: readonly string[]) {
    const add = (slot: number): void => {
      this.#grams[slot >>> 5] = (this.#grams[slot >>> 5] as number) | (1 << slot);
    };
    for (const needle of needles) {
      for (let at = 0, gram = 0; at < needle.length; at++) {
        this.#hasByte[needle.charCodeAt(at)] = 1;
        gram = (gram << 8) | needle.charCodeAt(at);
        if (at < GRAM_BYTES) add(slotOf(gram, at + 1));
        if (at >= GRAM_BYTES - 1) add(slotOf(gram, 0));
      }
    }
  }

  /** Returns the lines that must be decoded, in ascending order and without their line breaks. */
  lines(text: string): readonly Span[] {
    const ends = new Map<number, number>();
    for (const { escaping, meanings } of KNOWN) {
      const { marker } = escaping;
      // JSON in JSON has many escaped quotes, which would each take a turn of the loop.
      const skipsQuotes = marker === "\\" && this.#hasByte[QUOTE] === 0 && text.includes('\\"');
      const words = skipsQuotes ? wordsOf(text) : undefined;
      for (let at = text.indexOf(marker); at >= 0; at = text.indexOf(marker, at + 1)) {
        if (words !== undefined) at = text.indexOf(marker, pastEscapedQuotes(words, at));
        if (at < 0) break;
        const pair = at + 2 < text.length ? (text.charCodeAt(at + 1) << 8) | text.charCodeAt(at + 2) : -1;
        let meaning = pair < 0 ? UNKNOWN : (meanings[pair] as number);
        if (meaning === UNKNOWN) {
          meaning = meaningOf(text.slice(at, at + SEQUENCE_MAX), escaping);
          if (pair >= 0 && !escaping.beginning.test(text.slice(at, at + 3))) meanings[pair] = meaning;
        }
        if (meaning === LITERAL) continue;
        if (meaning !== NESTED && !this.#counts(text, at, at + (meaning >> 8), meaning & 0xff)) continue;
        const start = text.lastIndexOf("\n", at) + 1;
        const end = text.indexOf("\n", at);
        at = end < 0 ? text.length : end;
        ends.set(start, at);
      }
    }
    return [...ends].sort(([a], [b]) => a - b);
  }

  /** False if no needle begins like the text at this offset. */
  mayBegin(text: string, start: number): boolean {
    const end = Math.min(text.length, start + GRAM_BYTES);
    let gram = 0;
    for (let at = start; at < end; at++) gram = (gram << 8) | text.charCodeAt(at);
    return this.#has(slotOf(gram, end - start));
  }

  /** True if the sequence from `start` to `end`, which stands for `byte`, may belong to a needle or to base64. */
  #counts(text: string, start: number, end: number, byte: number): boolean {
    // The last characters of a sequence would pass for the first of a run that follows it.
    if ((IN_RUN[byte] === 1 || IN_RUN[text.charCodeAt(end - 1)] === 1) && mayBeInRun(text, start, end)) return true;
    if (this.#hasByte[byte] === 0) return false;
    for (let before = 0; before < GRAM_BYTES && before <= start; before++) {
      let gram = 0;
      for (let at = start - before; at < start; at++) gram = (gram << 8) | text.charCodeAt(at);
      gram = (gram << 8) | byte;
      if (before === GRAM_BYTES - 1) return this.#has(slotOf(gram, 0));
      let length = before + 1;
      // A sequence may stand for several bytes outside of ASCII, and a marker for any byte.
      for (let at = end; length < GRAM_BYTES && byte < 0x80 && at < text.length; at++, length++) {
        if (IS_MARKER[text.charCodeAt(at)] === 1) break;
        gram = (gram << 8) | text.charCodeAt(at);
      }
      if (this.#has(slotOf(gram, length))) return true;
    }
    return false;
  }

  #has(slot: number): boolean {
    return (((this.#grams[slot >>> 5] as number) >>> slot) & 1) === 1;
  }
}

/** Returns an offset up to which a quote follows each backslash. */
function pastEscapedQuotes(words: DataView, from: number): number {
  const last = words.byteLength - 5;
  let at = from;
  for (; at <= last; at += 4) {
    const backslashes = words.getInt32(at, true) ^ 0x5c5c5c5c;
    const quotes = words.getInt32(at + 1, true) ^ 0x22222222;
    // A byte of these words is zero where the text has the character. The sum sets the top bit of each other byte.
    const others = ((quotes & 0x7f7f7f7f) + 0x7f7f7f7f) | quotes;
    // A borrow can also mark the byte after a backslash, which only ends the loop early.
    if (((backslashes - 0x01010101) & ~backslashes & others & 0x80808080) !== 0) break;
  }
  return at;
}

/** `text` begins with the marker of the escaping. */
function meaningOf(text: string, { sequence, beginning, decode }: Escaping): number {
  let next = 1;
  while (next < text.length && IS_MARKER[text.charCodeAt(next)] === 0) next++;
  if (next < text.length && beginning.test(text.slice(0, next))) return NESTED;
  const [found] = text.matchAll(sequence);
  if (found?.index !== 0) return LITERAL;
  const byte = decode(found[0]).charCodeAt(0);
  return IS_MARKER[byte] === 1 ? NESTED : (found[0].length << 8) | byte;
}

function mayBeInRun(text: string, start: number, end: number): boolean {
  let [from, to] = [start, end];
  while (from > 0 && to - from < RUN_MIN && IN_ESCAPED_RUN[text.charCodeAt(from - 1)] === 1) from--;
  while (to < text.length && to - from < RUN_MIN && IN_ESCAPED_RUN[text.charCodeAt(to)] === 1) to++;
  return to - from >= RUN_MIN || to === text.length;
}

/** `length` is that of a beginning, and 0 for bytes from anywhere in a needle. */
function slotOf(gram: number, length: number): number {
  return (Math.imul(gram, SPREAD) >>> (32 - GRAM_BITS)) ^ (length << 12);
}
