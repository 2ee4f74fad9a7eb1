/**
 * Narrows a search to the regions in which a needle may lie. It looks at words that lie a stride apart, so wherever a needle
 * begins, it meets one within the needle's first stride. A Bloom filter holds those words, together with the next one if it fits.
 */
import { wordsOf } from "./text-words.ts";

export type Span = readonly [start: number, end: number];

const WORD_BYTES = 4;
/** A longer stride needs a filter that no longer fits the processor's cache. */
const STRIDE_MAX = 8;
const SPREAD = 0x9e3779b1;
const PAIR = 0x85ebca6b;

export class WordFilter {
  readonly #filter: Int32Array;
  readonly #shift: number;
  readonly #longest: number;
  readonly #stride: number;
  /** True if a needle is too short for a pair of words at each alignment. */
  readonly #hasSingles: boolean;

  /** Each needle has at least seven characters, of which each is one byte. */
  constructor(needles: readonly string[]) {
    const shortest = needles.reduce((least, { length }) => Math.min(least, length), Number.POSITIVE_INFINITY);
    this.#stride = Math.max(WORD_BYTES, Math.min(STRIDE_MAX, shortest - 2 * WORD_BYTES + 1));
    const bits = Math.min(22, Math.ceil(Math.log2((needles.length + 1) * this.#stride)) + 1);
    this.#filter = new Int32Array(2 ** bits);
    this.#shift = 32 - bits;
    this.#longest = needles.reduce((longest, { length }) => Math.max(longest, length), 0);
    this.#hasSingles = shortest < 3 * WORD_BYTES - 1;
    for (const needle of needles) {
      const bytes = Buffer.from(needle, "latin1");
      for (let at = 0; at < this.#stride; at++) {
        const word = bytes.readInt32LE(at);
        const hasPair = at + 2 * WORD_BYTES <= bytes.length;
        const hash = hashOf(hasPair ? pairOf(word, bytes.readInt32LE(at + WORD_BYTES)) : word);
        const slot = hash >>> this.#shift;
        this.#filter[slot] = (this.#filter[slot] as number) | (1 << hash) | (1 << (hash >>> 5));
      }
    }
  }

  /** Returns disjoint regions in ascending order. Each occurrence of a needle lies within one of them. */
  regions(text: string): readonly Span[] {
    const view = wordsOf(text);
    const length = view.byteLength;
    const filter = this.#filter;
    const shift = this.#shift;
    const hasSingles = this.#hasSingles;
    const regions: [number, number][] = [];
    const stride = this.#stride;
    for (let at = 0; at + WORD_BYTES <= length; at += stride) {
      const word = view.getInt32(at, true);
      const previous = at === 0 ? 0 : view.getInt32(at - WORD_BYTES, true);
      const found =
        has(filter, shift, hashOf(pairOf(previous, word))) | (hasSingles ? has(filter, shift, hashOf(word)) : 0);
      if (found === 0) continue;
      const start = Math.max(0, at - WORD_BYTES - stride);
      const last = regions.at(-1);
      if (last !== undefined && start <= last[1]) last[1] = at + this.#longest;
      else regions.push([start, at + this.#longest]);
    }
    return regions;
  }
}

function pairOf(first: number, second: number): number {
  return Math.imul(first, PAIR) ^ second;
}

function hashOf(key: number): number {
  const spread = Math.imul(key, SPREAD);
  return spread ^ (spread >>> 16);
}

/** Returns 1 if both bits of the hash are set. A shift takes its count modulo 32. */
function has(filter: Int32Array, shift: number, hash: number): number {
  const slot = filter[hash >>> shift] as number;
  return (slot >>> hash) & (slot >>> (hash >>> 5)) & 1;
}
