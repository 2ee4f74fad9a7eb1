/**
 * Reads the children of a directory from a transaction's state. The leaves come first and are adjacent. Of each
 * sub-directory one row is read and the rest skipped.
 */
import { present } from "@strongroom/runtime";
import { type KeyedRow, mapKey, prefixRange, type Transaction } from "@strongroom/storage";
import { IntegrityError, ListTooLargeError } from "./errors.ts";
import { openHiddenName } from "./hidden-row.ts";
import type { DirectorySource } from "./listing-cache.ts";
import { isDirectoryHash, SEGMENT_BYTES } from "./names.ts";
import type { Sealer } from "./sealer.ts";

const LEAVES_PER_READ = 128;

export interface DirectoryParts {
  readonly tx: Transaction;
  readonly sealer: Sealer;
  /** The prefix of all keys in the directory. */
  readonly key: Uint8Array;
  readonly segments: readonly string[];
  readonly maxEntries: number;
}

/**
 * Reads the names in one directory. Throws `IntegrityError` for a name that does not decrypt or does not belong here.
 * Names of directories end in "/".
 */
export class Directory implements DirectorySource {
  readonly #parts: DirectoryParts;

  constructor(parts: DirectoryParts) {
    this.#parts = parts;
  }

  get tx(): Transaction {
    return this.#parts.tx;
  }

  /** Reads all names. Throws `ListTooLargeError` if there are more than `maxEntries`. */
  async readAll(names: Map<string, string>): Promise<void> {
    const { tx, key: directory, maxEntries } = this.#parts;
    const add = (row: KeyedRow): void => {
      if (names.size >= maxEntries) throw new ListTooLargeError(maxEntries);
      names.set(mapKey(row.key.subarray(directory.length, directory.length + SEGMENT_BYTES)), this.#nameOf(row));
    };
    await using rows = tx.iterate(prefixRange(directory));
    let batch = await rows.next(LEAVES_PER_READ);
    while (batch.length > 0) {
      const at = batch.findIndex(({ key }) => isDirectoryHash(key[directory.length] as number));
      for (const row of at < 0 ? batch : batch.slice(0, at)) add(row);
      if (at < 0) {
        batch = await rows.next(LEAVES_PER_READ);
        continue;
      }
      const first = present(batch[at], "found above");
      add(first);
      rows.seek(prefixRange(first.key.subarray(0, directory.length + SEGMENT_BYTES)).lt);
      batch = await rows.next(1);
    }
  }

  async readChild(hash: string, known: string | undefined): Promise<string | undefined> {
    const { tx, key: directory } = this.#parts;
    await tx.pacer.step();
    const key = Buffer.concat([directory, Buffer.from(hash, "latin1")]);
    if (isDirectoryHash(key[directory.length] as number)) return this.#directoryBelow(key);
    const row = tx.peek(key);
    return row === undefined ? undefined : (known ?? this.#nameOf({ key, row }));
  }

  async #directoryBelow(key: Uint8Array): Promise<string | undefined> {
    await using rows = this.#parts.tx.iterate(prefixRange(key));
    const [first] = await rows.next(1);
    return first === undefined ? undefined : this.#nameOf(first);
  }

  /** The child that the row is, or that it lies below. */
  #nameOf({ key, row }: KeyedRow): string {
    const { sealer, segments, key: directory } = this.#parts;
    const path = openHiddenName(sealer, key, row).split("/");
    const isDirectory = isDirectoryHash(key[directory.length] as number);
    const depth = (key.length - directory.length) / SEGMENT_BYTES;
    const fits = path.length === segments.length + depth && (isDirectory || depth === 1);
    const name = nameBelow(path, segments, fits);
    return isDirectory ? `${name}/` : name;
  }
}

/** The segment of `path` that follows `segments`. Throws `IntegrityError` unless `fits` and the path lies below them. */
export function nameBelow(path: readonly string[], segments: readonly string[], fits: boolean): string {
  if (!fits || !segments.every((segment, depth) => path[depth] === segment)) throw new IntegrityError("a stored name");
  return present(path[segments.length], "a child's path is longer than its directory's");
}
