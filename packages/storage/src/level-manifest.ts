/**
 * Follows the manifest of a LevelDB directory, which lists the table files in use and the keys that each covers. The
 * formats are those of LevelDB's `doc/log_format.md` and `db/version_edit.cc`.
 */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { compareBytes, concatBytes } from "@strongroom/runtime";
import { FileDamage, LevelReader, maskedCrc, readAt, userKey } from "./level-bytes.ts";

export interface ListedFile {
  readonly path: string;
  readonly number: number;
  readonly level: number;
  readonly bytes: number;
  readonly smallest: Uint8Array;
  readonly largest: Uint8Array;
}

const BLOCK_BYTES = 32_768;
const HEADER_BYTES = 7;
const FRAGMENT = { unwritten: 0, whole: 1, last: 4 } as const;
const TAG = { comparator: 1, compactPointer: 5, deletedFile: 6, newFile: 7 } as const;

export class LevelManifest {
  readonly path: string;
  readonly #directory: string;
  readonly #files = new Map<number, ListedFile>();
  /** Files of level 0 may overlap, so each is a run of its own. The other levels are one sorted run each. */
  #runs: readonly (readonly ListedFile[])[] = [];
  #offset = 0;
  #fragments: Uint8Array[] = [];

  /** Throws `FileDamage` and the disk's errors, like `refresh`. */
  constructor(directory: string) {
    this.#directory = directory;
    this.path = join(directory, readFileSync(join(directory, "CURRENT"), "utf8").trim());
    this.refresh();
  }

  get files(): readonly ListedFile[] {
    return this.#runs.flat();
  }

  has(number: number): boolean {
    return this.#files.has(number);
  }

  /** The files that may hold keys from `from` to `to`, both included, in the order in which LevelDB searches them. */
  covering(from: Uint8Array, to: Uint8Array): readonly ListedFile[] {
    const found: ListedFile[] = [];
    for (const run of this.#runs) {
      let low = 0;
      let high = run.length;
      while (low < high) {
        const middle = (low + high) >>> 1;
        if (compareBytes((run[middle] as ListedFile).largest, from) < 0) low = middle + 1;
        else high = middle;
      }
      for (let file = run[low]; file !== undefined && compareBytes(file.smallest, to) <= 0; file = run[++low])
        found.push(file);
    }
    return found;
  }

  /** Reads what LevelDB has appended since the last call. True if there was anything. */
  refresh(): boolean {
    const start = this.#offset;
    const { size } = statSync(this.path);
    if (size <= start) return false;
    const bytes = readAt(this.path, start, size - start);
    for (;;) {
      const room = BLOCK_BYTES - (this.#offset % BLOCK_BYTES);
      const at = this.#offset - start + (room < HEADER_BYTES ? room : 0);
      if (at + HEADER_BYTES > bytes.length) break;
      const end = at + HEADER_BYTES + bytes.readUInt16LE(at + 4);
      // LevelDB is still writing the record, or a crash has cut it off.
      if (end > bytes.length || bytes[at + 6] === FRAGMENT.unwritten) break;
      if (maskedCrc(bytes.subarray(at + 6, end)) !== bytes.readUInt32LE(at))
        throw new FileDamage(`a record of ${this.path} has a wrong checksum`);
      this.#fragments.push(bytes.subarray(at + HEADER_BYTES, end));
      const type = bytes[at + 6];
      if (type === FRAGMENT.whole || type === FRAGMENT.last) this.#apply(concatBytes(this.#fragments.splice(0)));
      this.#offset = start + end;
    }
    this.#runs = runsOf([...this.#files.values()]);
    return true;
  }

  #apply(edit: Uint8Array): void {
    const reader = new LevelReader(edit);
    while (!reader.isAtEnd) {
      const tag = reader.number();
      if (tag === TAG.comparator) {
        reader.bytes();
        continue;
      }
      // The other tags have only this one number.
      const level = reader.number();
      if (tag === TAG.compactPointer) reader.bytes();
      else if (tag === TAG.deletedFile) this.#files.delete(reader.number());
      else if (tag === TAG.newFile) {
        const [number, bytes] = [reader.number(), reader.number()];
        const [smallest, largest] = [userKey(reader.bytes()), userKey(reader.bytes())];
        const path = join(this.#directory, `${String(number).padStart(6, "0")}.ldb`);
        this.#files.set(number, { path, number, level, bytes, smallest, largest });
      }
    }
  }
}

function runsOf(files: readonly ListedFile[]): readonly (readonly ListedFile[])[] {
  const sorted = files.toSorted(
    (a, b) => a.level - b.level || (a.level === 0 ? b.number - a.number : compareBytes(a.smallest, b.smallest)),
  );
  return [...Map.groupBy(sorted, ({ level, number }) => (level === 0 ? -number : level)).values()];
}
