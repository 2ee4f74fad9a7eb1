/**
 * A set of 32-bit hashes that may report members that it does not have, but never misses one. It grows by layers, and each
 * full layer adds about 0.15 % of false positives. A hash sets one bit in each word of one block, so a lookup reads one
 * cache line a layer.
 */

const BLOCK_WORDS = 8;
const HASHES_PER_WORD = 2;
const FIRST_WORDS = 2048;
const GROWTH = 4;

export class BloomFilter {
  readonly #layers: Int32Array[] = [];
  #newest = new Int32Array(0);
  #room = 0;

  add(hash: number): void {
    if (this.has(hash)) return;
    if (this.#room === 0) this.#grow();
    this.#room--;
    const layer = this.#newest;
    const block = blockOf(layer, hash);
    for (let word = 0; word < BLOCK_WORDS; word++) {
      layer[block + word] = (layer[block + word] as number) | bitOf(hash, word);
    }
  }

  has(hash: number): boolean {
    for (const layer of this.#layers) {
      const block = blockOf(layer, hash);
      let word = 0;
      while (word < BLOCK_WORDS && ((layer[block + word] as number) & bitOf(hash, word)) !== 0) word++;
      if (word === BLOCK_WORDS) return true;
    }
    return false;
  }

  #grow(): void {
    this.#newest = new Int32Array(Math.max(FIRST_WORDS, GROWTH * this.#newest.length));
    this.#layers.push(this.#newest);
    this.#room = this.#newest.length * HASHES_PER_WORD;
  }
}

function blockOf(layer: Int32Array, hash: number): number {
  return (hash * BLOCK_WORDS) & (layer.length - 1);
}

function bitOf(hash: number, word: number): number {
  const mixed = Math.imul(hash + word, 0x9e3779b1);
  return 1 << (Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b) >>> 27);
}
