/**
 * A mount's rows under their clear names. Everything goes through one transaction: reads are guarded and writes are
 * buffered. Each value that is returned is charged to the transaction's pacer, since its caller will parse it.
 */
import type { Pacer, Row, Transaction } from "@strongroom/storage";
import { BYTES_A_STEP, KEPT_ROW_BYTES, keyAfter, prefixRange, STEPS_OF_A_ROW } from "@strongroom/storage";
import { type DecodedRows, MAX_DECODED_BYTES } from "./decoded-rows.ts";
import { Directory, nameBelow } from "./directory.ts";
import { ListTooLargeError } from "./errors.ts";
import { beforeList, beforeWrite } from "./fences.ts";
import { openHiddenName, openHiddenValue, sealHiddenRow } from "./hidden-row.ts";
import { type ListingCache, positionAfter, readNames } from "./listing-cache.ts";
import { type NameHasher, SCOPE_BYTES, type Scope, SEGMENT_BYTES } from "./names.ts";
import { directorySegments } from "./path.ts";
import type { Sealer } from "./sealer.ts";
import { keepRow, type StoredRows } from "./stored-rows.ts";

export interface ListOptions {
  /** Returns only names after this one, in the order of the result. */
  readonly after?: string | undefined;
  /** The maximum number of names. Zero and below return none. */
  readonly limit?: number | undefined;
  /** The storage key of the row that fences the directory (`fences.ts`), for transactions that write. */
  readonly fence?: Uint8Array | undefined;
}

export interface WalkedRow {
  readonly path: string;
  readonly storageKey: Uint8Array;
  /** Decrypts the value. Unlike `get`, it neither hashes the path nor reads the row again. */
  value(): Uint8Array;
}

interface WalkedPage {
  readonly after?: Uint8Array | undefined;
  readonly limit: number;
}

/** Caches whose owner reports every change of the store. Without one nothing is cached. */
export interface ViewCaches {
  readonly decodedRows?: DecodedRows | undefined;
  readonly storedRows?: StoredRows | undefined;
  readonly listings?: ListingCache | undefined;
}

/** Called after each `put` and `delete` of a view, in the same transaction. */
export type WriteWatcher = (view: BarrierView, path: string) => void;

export interface ViewParts extends ViewCaches {
  readonly onWrite?: WriteWatcher | undefined;
  readonly tx: Transaction;
  readonly scope: Scope;
  readonly sealer: Sealer;
  readonly names: NameHasher;
  /** The term for new rows, read at each write. */
  readonly activeTerm: () => number;
  readonly maxListEntries: number;
}

/** All methods throw `InvalidPathError`, `SealedError` and, if a row does not decrypt, `IntegrityError`. */
export class BarrierView {
  readonly #parts: ViewParts;
  /** The last decrypted rows by path: a request often reads a row to decide and again to act. */
  readonly #opened = new Map<string, { readonly row: Row; readonly value: Uint8Array }>();
  #openedBytes = 0;

  constructor(parts: ViewParts) {
    this.#parts = parts;
  }

  get pacer(): Pacer {
    return this.#parts.tx.pacer;
  }

  get seesUncommitted(): boolean {
    return this.#parts.tx.seesUncommitted;
  }

  /** The value, which must not be changed, or `undefined`. Guards the row or its absence. */
  get(path: string): Uint8Array | undefined {
    const { tx, storedRows } = this.#parts;
    return this.#get(path, tx.readOnly ? storedRows : undefined);
  }

  #get(path: string, cache: StoredRows | undefined): Uint8Array | undefined {
    const { tx, sealer, names, scope } = this.#parts;
    sealer.assertOpen();
    const { key: storageKey, id } = names.leaf(scope, path);
    const cached = cache?.get(tx, id);
    const row = cached ?? tx.get(storageKey, id);
    if (row === undefined) return undefined;
    tx.pacer.charge(row.value.length / BYTES_A_STEP + (cached === undefined ? 0 : STEPS_OF_A_ROW));
    const opened = this.#opened.get(path);
    if (opened?.row === row) return opened.value;
    const value = openHiddenValue(sealer, storageKey, path, row);
    this.#openedBytes += value.length;
    if (this.#openedBytes > KEPT_ROW_BYTES) {
      this.#opened.clear();
      this.#openedBytes = 0;
    }
    this.#opened.set(path, { row, value });
    if (cache !== undefined && cached === undefined) keepRow(cache, id, tx, row);
    return value;
  }

  /**
   * The result of `decode`, cached until the row changes, or `undefined`. Guards as `get` does. `decode` must always be
   * the same for a path, and its result must not be changed.
   */
  decoded<T>(path: string, decode: (value: Uint8Array) => T): T | undefined {
    const { tx, decodedRows, names, scope, sealer } = this.#parts;
    sealer.assertOpen();
    const { key: storageKey, id } = names.leaf(scope, path);
    if (decodedRows === undefined || tx.seesUncommittedAt(id)) {
      const value = this.get(path);
      return value === undefined ? undefined : decode(value);
    }
    const known = decodedRows.get(tx, id);
    if (known !== undefined) {
      tx.know(storageKey, known.row, id);
      return known.value as T | undefined;
    }
    const opened = this.#get(path, undefined);
    const value = opened === undefined ? undefined : decode(opened);
    const row = tx.peek(storageKey);
    if ((row?.value.length ?? 0) <= MAX_DECODED_BYTES) decodedRows.fill(id, tx.committed(), { row, value });
    return value;
  }

  /** Decrypts nothing. Guards as `get` does. */
  exists(path: string): boolean {
    return this.#parts.tx.get(this.storageKey(path)) !== undefined;
  }

  /** Encrypts `value` before it returns; the caller keeps it. Guards nothing by itself. */
  put(path: string, value: Uint8Array, options: { readonly isNew?: boolean } = {}): void {
    const { tx, sealer, names, scope } = this.#parts;
    beforeWrite(tx);
    const storageKey = options.isNew === true ? names.newLeafKey(scope, path) : this.storageKey(path);
    const term = this.#parts.activeTerm();
    const previous = options.isNew === true ? undefined : tx.peek(storageKey);
    tx.put(storageKey, term, sealHiddenRow(sealer, { term, storageKey, path, value, previous }));
    this.#parts.onWrite?.(this, path);
  }

  /** Deleting an absent row is no error. */
  delete(path: string): void {
    beforeWrite(this.#parts.tx);
    this.#parts.tx.delete(this.storageKey(path));
    this.#parts.onWrite?.(this, path);
  }

  /**
   * The names of the directory's children in the order of their UTF-8 bytes; directories end in "/". An unknown
   * directory has none. Rows are stored in hash order, so without a cache all children are read whatever `limit` says.
   * Throws `ListTooLargeError` if there are more than the barrier's `maxListEntries`.
   */
  async list(prefix: string, options: ListOptions = {}): Promise<string[]> {
    const { tx, scope, names, sealer, maxListEntries, listings } = this.#parts;
    sealer.assertOpen();
    const segments = directorySegments(prefix);
    beforeList(tx, options.fence);
    const key = names.directoryKey(scope, segments);
    const directory = new Directory({ tx, sealer, key, segments, maxEntries: maxListEntries });
    const useCache = listings !== undefined && !tx.seesUncommitted;
    const children = useCache ? await listings.names(key, directory) : await readNames(directory);
    await tx.pacer.step(Math.min(children.length, options.limit ?? children.length));
    sealer.assertOpen();
    if (children.length > maxListEntries) throw new ListTooLargeError(maxListEntries);
    const { after, limit = children.length } = options;
    const start = after === undefined ? 0 : positionAfter(children, after);
    return children.slice(start, start + Math.max(0, limit));
  }

  /**
   * The values below `prefix` at any depth, in storage order: at most `limit` of them, after the storage key `after` of
   * the last one seen. Decrypts only names, and guards nothing: for scans of directories that no longer grow, or whose
   * newest rows need not be seen.
   */
  async walk(prefix: string, page: WalkedPage): Promise<readonly WalkedRow[]> {
    const segments = directorySegments(prefix);
    return await this.#walk(segments, page, (key, row) => this.#walkedRow(segments, key, row));
  }

  /** Returns the row that a walk below `prefix` finds at a storage key, if there is one. It guards nothing. */
  rowAt(prefix: string, storageKey: Uint8Array): WalkedRow | undefined {
    const row = this.#parts.tx.peek(storageKey);
    return row && this.#walkedRow(directorySegments(prefix), storageKey, row);
  }

  /** Returns the common beginning of the storage keys below `prefix`. */
  directoryKey(prefix: string): Uint8Array {
    const { sealer, names, scope } = this.#parts;
    sealer.assertOpen();
    return names.directoryKey(scope, directorySegments(prefix));
  }

  /** Works like `walk`, but returns only the storage keys, and so decrypts nothing. */
  async walkKeys(prefix: string, page: WalkedPage): Promise<readonly Uint8Array[]> {
    const keys = await this.#walk(directorySegments(prefix), page, (key) => key);
    this.#parts.sealer.assertOpen();
    return keys;
  }

  async #walk<T>(
    segments: readonly string[],
    { after, limit }: WalkedPage,
    convert: (key: Uint8Array, row: Row) => T,
  ): Promise<readonly T[]> {
    const { tx, scope, names } = this.#parts;
    const range = prefixRange(names.directoryKey(scope, segments));
    await using rows = tx.iterate(after === undefined ? range : { gte: keyAfter(after), lt: range.lt });
    const walked: T[] = [];
    while (walked.length < limit) {
      const page = await rows.next(limit - walked.length);
      if (page.length === 0) break;
      for (const { key, row } of page) walked.push(convert(key, row));
    }
    return walked;
  }

  #walkedRow(directory: readonly string[], key: Uint8Array, row: Row): WalkedRow {
    const path = this.#pathOf(directory, key, row);
    return { path, storageKey: key, value: () => this.#walkedValue(key, path, row) };
  }

  #walkedValue(key: Uint8Array, path: string, row: Row): Uint8Array {
    this.#parts.tx.pacer.charge(row.value.length / BYTES_A_STEP);
    return openHiddenValue(this.#parts.sealer, key, path, row);
  }

  #pathOf(directory: readonly string[], key: Uint8Array, row: Row): string {
    const path = openHiddenName(this.#parts.sealer, key, row);
    const segments = path.split("/");
    nameBelow(segments, directory, key.length === SCOPE_BYTES + segments.length * SEGMENT_BYTES);
    return path;
  }

  /** The storage key of the row of `path`, for guards, fences and invalidations. */
  storageKey(path: string): Uint8Array {
    // A cached name uses no key, so this must be checked here.
    this.#parts.sealer.assertOpen();
    return this.#parts.names.leafKey(this.#parts.scope, path);
  }
}
