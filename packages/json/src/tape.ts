/**
 * The positions of all values of a document. Each entry has four numbers, in document order: kind, start, end
 * (exclusive), and `next`, the entry after the whole subtree; for a key, `next` is its index in `keys` instead. A
 * member is a key's entry followed by its value's subtree. So a document costs a few words for each value, whatever its
 * size.
 */
export const KIND_NULL = 0;
export const KIND_FALSE = 1;
export const KIND_TRUE = 2;
export const KIND_NUMBER = 3;
export const KIND_STRING = 4;
/** A string with a backslash, whose text differs from its bytes. */
export const KIND_ESCAPED_STRING = 5;
export const KIND_ARRAY = 6;
export const KIND_OBJECT = 7;
export const KIND_KEY = 8;

const STRIDE = 4;

export class Tape {
  /** A plain array of small integers: for small bodies cheaper to create than a typed one. */
  readonly #cells: number[] = [];
  /** The decoded keys, in document order. */
  readonly keys: string[] = [];

  get length(): number {
    return this.#cells.length / STRIDE;
  }

  push(kind: number, start: number): number {
    const entry = this.length;
    this.#cells.push(kind, start, 0, 0);
    return entry;
  }

  /** Ends the value that began as `entry`. All entries since then belong to it. */
  close(entry: number, end: number): void {
    this.#cells[entry * STRIDE + 2] = end;
    this.#cells[entry * STRIDE + 3] = this.length;
  }

  setKind(entry: number, kind: number): void {
    this.#cells[entry * STRIDE] = kind;
  }

  closeKey(entry: number, end: number, text: string): void {
    this.#cells[entry * STRIDE + 2] = end;
    this.#cells[entry * STRIDE + 3] = this.keys.push(text) - 1;
  }

  kind(entry: number): number {
    return this.#cells[entry * STRIDE] as number;
  }

  start(entry: number): number {
    return this.#cells[entry * STRIDE + 1] as number;
  }

  end(entry: number): number {
    return this.#cells[entry * STRIDE + 2] as number;
  }

  next(entry: number): number {
    return this.#cells[entry * STRIDE + 3] as number;
  }

  /** The decoded text of a key's entry. */
  keyText(entry: number): string {
    return this.keys[this.next(entry)] as string;
  }
}
