/** Finds early what no command of a copy or a move can hold. */
import { LIMITS } from "@strongroom/storage";
import type { TransferKind } from "./copy-access.ts";
import type { KeyMetadata } from "./key-metadata.ts";

/** Leaves room for the other rows of the request. */
const ROWS_MAX = LIMITS.mutations - 96;
const BYTES_MAX = LIMITS.commandBytes - 256 * 1024;
/** At most what a row takes besides its path and value, and what each segment adds to its key and guard. */
const ROW_BYTES = 256;
const SEGMENT_BYTES = 32;

export class CommandSize {
  readonly #kind: TransferKind;
  #rows = 0;
  #bytes = 0;

  constructor(kind: TransferKind) {
    this.#kind = kind;
  }

  get fits(): boolean {
    return this.#rows <= ROWS_MAX && this.#bytes <= BYTES_MAX;
  }

  /** True if the command also has room for rows with values of these sizes. */
  hasRoomFor(path: string, valueBytes: readonly number[]): boolean {
    const sum = new CommandSize(this.#kind);
    [sum.#rows, sum.#bytes] = [this.#rows, this.#bytes];
    for (const bytes of valueBytes) sum.add(path, bytes);
    sum.addName(path);
    return sum.fits;
  }

  /** Counts a row, if it has any bytes, and the rows of its job. */
  addWithJob(path: string, valueBytes: number): void {
    if (valueBytes > 0) for (const bytes of [valueBytes, 0, 0, 0]) this.add(path, bytes);
  }

  /** Counts a name in the record of the move, which is stored under both ends. */
  addName(name: string): void {
    this.#bytes += 2 * Buffer.byteLength(JSON.stringify(name));
  }

  add(path: string, valueBytes: number): void {
    // A move also deletes the original of each row.
    const count = this.#kind === "move" ? 2 : 1;
    this.#rows += count;
    this.#bytes += valueBytes + count * (ROW_BYTES + path.split("/").length * SEGMENT_BYTES + path.length * 3);
  }
}

/** True if a command can move one secret that has rows of these sizes. */
export function movesAlone(path: string, valueBytes: readonly number[]): boolean {
  return new CommandSize("move").hasRoomFor(path, valueBytes);
}

/** Returns the numbers of the versions that have data. */
export function keptVersions({ versions }: KeyMetadata): readonly number[] {
  return versions.versions().filter((number) => versions.get(number)?.destroyed === false);
}
