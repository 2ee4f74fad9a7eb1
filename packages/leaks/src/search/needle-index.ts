/**
 * Finds many texts in one pass, in a time that hardly depends on their number. A rolling hash of the last few characters
 * is looked up in a Bloom filter, which rejects nearly all positions. The filter is small enough for the processor's cache.
 */

/** Needles are told apart by this many characters before they are compared whole. */
const HEAD_MAX = 96;
/** This many needles with one hash are compared one by one, which is faster than cutting out their heads. */
const FEW = 16;
const SPREAD = 0x9e3779b1;
const GEAR = Int32Array.from({ length: 256 }, (_, byte) => {
  const mixed = Math.imul(byte + 1, 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35) ^ (mixed >>> 7);
});

interface Needle<T> {
  readonly text: string;
  readonly label: T;
}

type OnFound<T> = (label: T, offset: number, length: number) => void;

export class NeedleIndex<T> {
  readonly #window: number;
  /** After `window` shifts a character has left the hash. */
  readonly #shift: number;
  readonly #filterShift: number;
  readonly #filter: Int32Array;
  /** The lengths of the heads that begin with a hash. Many needles may begin alike, but they have few lengths. */
  readonly #lengths = new Map<number, number[]>();
  readonly #byHash: ReadonlyMap<number, Needle<T>[]>;
  readonly #byHead: ReadonlyMap<string, Needle<T>[]>;

  /** Each needle has at least `window` characters, of which each is one byte. */
  constructor(needles: readonly Needle<T>[], window: 3 | 8) {
    this.#window = window;
    this.#shift = Math.ceil(32 / window);
    this.#byHash = Map.groupBy(needles, ({ text }) => this.#hashOf(text));
    this.#byHead = Map.groupBy(needles, ({ text }) => text.slice(0, HEAD_MAX));
    // One word of the filter for every one or two hashes.
    const wordBits = Math.min(22, Math.max(11, Math.floor(Math.log2(this.#byHash.size + 1))));
    this.#filterShift = 32 - wordBits;
    this.#filter = new Int32Array(2 ** wordBits);
    for (const [hash, alike] of this.#byHash) {
      if (alike.length > FEW)
        this.#lengths.set(hash, [...new Set(alike.map(({ text }) => Math.min(text.length, HEAD_MAX)))]);
      const spread = Math.imul(hash, SPREAD);
      const word = spread >>> this.#filterShift;
      this.#filter[word] = (this.#filter[word] as number) | (1 << spread) | (1 << (spread >>> 5));
    }
  }

  /** Calls `found` for each occurrence of a needle. */
  search(text: string, found: OnFound<T>): void {
    const [shift, filterShift, filter] = [this.#shift, this.#filterShift, this.#filter];
    // A loop over bytes is faster than one over strings, which have many representations.
    const bytes = Buffer.from(text, "latin1");
    const { length } = bytes;
    let hash = 0;
    for (let i = 0; i < length; i++) {
      hash = (hash << shift) ^ (GEAR[bytes[i] as number] as number);
      const spread = Math.imul(hash, SPREAD);
      const word = filter[spread >>> filterShift] as number;
      // A shift takes its count modulo 32, so each of the two bits is chosen by five bits of `spread`.
      if ((word >>> spread) & (word >>> (spread >>> 5)) & 1) this.#compare(text, i + 1 - this.#window, hash, found);
    }
  }

  #compare(text: string, offset: number, hash: number, found: OnFound<T>): void {
    const alike = this.#byHash.get(hash);
    if (offset < 0 || alike === undefined) return;
    if (alike.length <= FEW) {
      for (const needle of alike)
        if (text.startsWith(needle.text, offset)) found(needle.label, offset, needle.text.length);
      return;
    }
    for (const length of this.#lengths.get(hash) ?? []) {
      if (offset + length > text.length) continue;
      for (const needle of this.#byHead.get(text.slice(offset, offset + length)) ?? []) {
        if (text.startsWith(needle.text, offset)) found(needle.label, offset, needle.text.length);
      }
    }
  }

  #hashOf(text: string): number {
    let hash = 0;
    for (let i = 0; i < this.#window; i++) hash = (hash << this.#shift) ^ (GEAR[text.charCodeAt(i)] as number);
    return hash;
  }
}
