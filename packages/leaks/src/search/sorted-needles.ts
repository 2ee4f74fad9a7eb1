/** Tells how far a text agrees with the beginning of some needle. In all texts here, each character is one byte. */

export class SortedNeedles {
  readonly #sorted: readonly string[];

  constructor(needles: readonly string[]) {
    this.#sorted = needles.toSorted();
  }

  /** True if a longer needle begins with the text. */
  isBeginning(text: string): boolean {
    return this.#sorted[this.#after(text)]?.startsWith(text) === true;
  }

  /** Returns the length of the longest beginning that the text shares with a needle. */
  sharedLength(text: string): number {
    const after = this.#after(text);
    return Math.max(commonLength(text, this.#sorted[after - 1]), commonLength(text, this.#sorted[after]));
  }

  /** The needles that are most like a text lie on both sides of this index. */
  #after(text: string): number {
    let [low, high] = [0, this.#sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#sorted[middle] as string) <= text) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function commonLength(text: string, needle = ""): number {
  let length = 0;
  while (length < text.length && text.charCodeAt(length) === needle.charCodeAt(length)) length++;
  return length;
}
