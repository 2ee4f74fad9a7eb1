/**
 * Narrows a search to the regions in which a needle may lie. It looks at words of six bytes that lie a stride apart, so wherever
 * a needle begins, it meets one that begins within the needle's first stride. A Bloom filter holds those words.
 */
import { wordsOf } from "./text-words.ts";

export type Span = readonly [start: number, end: number];

/** With fewer bytes, the hexadecimal forms of the needles would match most hashes of a log. */
const WORD_BYTES = 6;
/** A longer stride needs a filter that no longer fits the processor's cache. */
const STRIDE_MAX = 12;
const SPREAD = 0x9e3779b1;
const PAIR = 0x85ebca6b;

export class WordFilter {
  readonly #filter: Int32Array;
  readonly #shift: number;
  readonly #longest: number;
  readonly #stride: number;

  /** Each needle has at least six characters, of which each is one byte. */
  constructor(needles: readonly string[]) {
    this.#stride = needles.reduce((least, { length }) => Math.min(least, length - WORD_BYTES + 1), STRIDE_MAX);
    const bits = Math.min(22, Math.ceil(Math.log2((needles.length + 1) * this.#stride)) + 1);
    this.#filter = new Int32Array(2 ** bits);
    this.#shift = 32 - bits;
    this.#longest = needles.reduce((longest, { length }) => Math.max(longest, length), 0);
    for (const needle of needles) {
      const words = wordsOf(needle);
      for (let at = 0; at < this.#stride; at++) {
        const hash = hashAt(words, at);
        const slot = hash >>> this.#shift;
        this.#filter[slot] = (this.#filter[slot] as number) | (1 << hash) | (1 << (hash >>> 5));
      }
    }
  }

  /** Returns disjoint regions in ascending order. Each occurrence of a needle lies within one of them. */
  regions(text: string): readonly Span[] {
    const words = wordsOf(text);
    const [filter, shift, stride, lastWord] = [this.#filter, this.#shift, this.#stride, text.length - WORD_BYTES];
    const regions: [number, number][] = [];
    for (let at = 0; at <= lastWord; at += stride) {
      const hash = hashAt(words, at);
      const slot = filter[hash >>> shift] as number;
      // A shift takes its count modulo 32.
      if (((slot >>> hash) & (slot >>> (hash >>> 5)) & 1) === 0) continue;
      const start = Math.max(0, at - stride + 1);
      const last = regions.at(-1);
      if (last !== undefined && start <= last[1]) last[1] = at + this.#longest;
      else regions.push([start, at + this.#longest]);
    }
    return regions;
  }
}

function hashAt(words: DataView, at: number): number {
  const spread = Math.imul(Math.imul(words.getInt32(at, true), PAIR) ^ words.getUint16(at + 4, true), SPREAD);
  return spread ^ (spread >>> 16);
}
