/** Tells how far a text agrees with the beginning of some needle. In all texts here, each character is one byte. */
import { bisect } from "./bisect.ts";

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
    return bisect(this.#sorted, (needle) => needle <= text);
  }
}

function commonLength(text: string, needle = ""): number {
  let length = 0;
  while (length < text.length && text.charCodeAt(length) === needle.charCodeAt(length)) length++;
  return length;
}
