/**
 * Confirms LevelDB's answers by the checksums in its files, which its binding never verifies. A damaged block, index or
 * filter makes LevelDB overlook an entry: the row then seems absent, or an older version of it returns, even a deleted
 * one. Only files whose filter knows a key can mislead a search for it, so most reads need no check. ADR 31 has the
 * reasons.
 */
import { asError, type Clock, compareBytes } from "@strongroom/runtime";
import { failureOf, TableReadError } from "./errors.ts";
import { FileDamage } from "./level-bytes.ts";
import { filterHash, LevelFile } from "./level-file.ts";
import { LevelManifest, type ListedFile } from "./level-manifest.ts";

export interface LevelCheckOptions {
  /** Also confirms the bytes of each row that is found, for a reader that has no key to authenticate them with. */
  readonly checksValues?: boolean;
  /** Called with each error that reports damage, before it is thrown. */
  readonly onDamage?: ((error: TableReadError) => void) | undefined;
}

/** A check counts for this long, which bounds the cost of rows that every request reads. */
const FRESH_MS = 10;
/** Checks of a file before a read are limited to this rate, which costs less than a hundredth of a core. */
const PRECHECKS_PER_MS = 0.05;
const MAX_PRECHECKS = 256;
const MAX_MEMORY_BYTES = 16 * 1024 * 1024;
const MAX_DOUBTS = 1024;
/** Other errors, such as a lack of file descriptors, say nothing about the file. */
const DISK_FAULTS: ReadonlySet<unknown> = new Set(["ENOENT", "EIO"]);

/** The keys of a damaged part of a file, both ends included. */
interface Doubt {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly reason: string;
}

export class LevelCheck {
  readonly #directory: string;
  readonly #options: LevelCheckOptions;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** Ordered by the time at which they were loaded. */
  readonly #files = new Map<number, LevelFile>();
  /** A compaction copies damage into a file with valid checksums, so these keys stay in doubt. */
  readonly #doubts: Doubt[] = [];
  #manifest: LevelManifest | undefined;
  #manifestMs = Number.NEGATIVE_INFINITY;
  #memoryBytes = 0;
  #prechecks = MAX_PRECHECKS;
  #precheckMs = 0;
  #hasMetDamage = false;

  constructor(directory: string, options: LevelCheckOptions, clock: Pick<Clock, "monotonicMs">) {
    this.#directory = directory;
    this.#options = options;
    this.#clock = clock;
  }

  /**
   * Call it before a read that begins at `key`: LevelDB aborts the process at some kinds of damage. Under load only a
   * sample of the reads is checked, until damage was met. Throws `TableReadError`.
   */
  precheck(key: Uint8Array): void {
    const nowMs = this.#clock.monotonicMs();
    this.#prechecks = Math.min(MAX_PRECHECKS, this.#prechecks + (nowMs - this.#precheckMs) * PRECHECKS_PER_MS);
    this.#precheckMs = nowMs;
    if (this.#prechecks < 1 && !this.#hasMetDamage) return;
    const covering = this.#covering(key, key, nowMs);
    if (!this.#hasMetDamage) this.#prechecks -= covering.length;
    for (const listed of covering) this.#check(listed, key, key, nowMs);
  }

  /** Call it after a read of `key`. Throws `TableReadError` if the result cannot be trusted. */
  confirmRow(key: Uint8Array, isFound: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    // No older version lies behind the last file that knows the key, and a changed value fails its decryption.
    const trusted = isFound && this.#options.checksValues !== true ? 1 : 0;
    const covering = this.#covering(key, key, nowMs);
    if (covering.length <= trusted) return;
    const hash = filterHash(key);
    const holders = covering.filter((listed) => this.#use(listed, (file) => file.mayHold(file.blockOf(key), hash)));
    for (let i = 0; i < holders.length - trusted; i++) this.#check(holders[i] as ListedFile, key, key, nowMs);
  }

  /** Works like `confirmRow`, after a read of all rows from `from` to `to`, both included. */
  confirmRange(from: Uint8Array, to: Uint8Array): void {
    const nowMs = this.#clock.monotonicMs();
    // A damaged key may be out of order.
    const end = compareBytes(from, to) < 0 ? to : from;
    for (const listed of this.#covering(from, end, nowMs)) this.#check(listed, from, end, nowMs);
  }

  /** Returns the error for a read that LevelDB itself has failed. */
  failed(message: string, cause: unknown): TableReadError {
    return failureOf(cause) === "damaged" ? this.#damaged(message, cause) : new TableReadError(message, { cause });
  }

  #damaged(message: string, cause?: unknown): TableReadError {
    const error = new TableReadError(message, { cause });
    this.#hasMetDamage = true;
    this.#options.onDamage?.(error);
    return error;
  }

  #covering(from: Uint8Array, to: Uint8Array, nowMs: number): readonly ListedFile[] {
    for (const doubt of this.#doubts)
      if (compareBytes(from, doubt.to) <= 0 && compareBytes(doubt.from, to) <= 0) throw this.#damaged(doubt.reason);
    if (nowMs - this.#manifestMs >= FRESH_MS) {
      this.#manifestMs = nowMs;
      this.#refresh();
    }
    return this.#manifest?.covering(from, to) ?? [];
  }

  #refresh(): void {
    try {
      this.#manifest ??= new LevelManifest(this.#directory);
      if (!this.#manifest.refresh()) return;
      for (const number of this.#files.keys()) if (!this.#manifest.has(number)) this.#forget(number);
    } catch (error) {
      if (isDamage(error)) throw this.#damaged(asError(error).message, error);
    }
  }

  #check(listed: ListedFile, from: Uint8Array, to: Uint8Array, nowMs: number): void {
    this.#use(listed, (file) => {
      file.checkTail(nowMs, nowMs - FRESH_MS);
      const block = file.findDamagedBlock(file.blockOf(from), file.blockOf(to), nowMs, nowMs - FRESH_MS);
      if (block === undefined) return true;
      const first = block === 0 ? listed.smallest : file.limitOf(block - 1);
      throw this.#doubt({ from: first, to: file.limitOf(block), reason: wrongBlockIn(listed) });
    });
  }

  /** False if a compaction has removed the file meanwhile. */
  #use(listed: ListedFile, work: (file: LevelFile) => boolean): boolean {
    try {
      return work(this.#files.get(listed.number) ?? this.#load(listed));
    } catch (error) {
      if (error instanceof TableReadError) throw error;
      this.#refresh();
      if (!isDamage(error) || this.#manifest?.has(listed.number) !== true) return false;
      throw this.#doubt({ from: listed.smallest, to: listed.largest, reason: asError(error).message });
    }
  }

  #doubt(doubt: Doubt): TableReadError {
    if (this.#doubts.length < MAX_DOUBTS) this.#doubts.push(doubt);
    return this.#damaged(doubt.reason);
  }

  #load(listed: ListedFile): LevelFile {
    const file = new LevelFile(listed);
    this.#memoryBytes += file.memoryBytes;
    for (const number of this.#files.keys()) {
      if (this.#memoryBytes <= MAX_MEMORY_BYTES) break;
      this.#forget(number);
    }
    this.#files.set(listed.number, file);
    return file;
  }

  #forget(number: number): void {
    this.#memoryBytes -= this.#files.get(number)?.memoryBytes ?? 0;
    this.#files.delete(number);
  }
}

/**
 * Verifies every checksum of a table that is not open, and describes the first damage. LevelDB reads nothing of it, so
 * no damage can abort the process.
 */
export function findTableDamage(directory: string): string | undefined {
  try {
    for (const listed of new LevelManifest(directory).files) {
      const file = new LevelFile(listed);
      if (file.findDamagedBlock(0, file.blocks - 1, 0, 0) !== undefined) return wrongBlockIn(listed);
    }
    return undefined;
  } catch (error) {
    if (isDamage(error)) return asError(error).message;
    throw error;
  }
}

function wrongBlockIn({ path }: ListedFile): string {
  return `a block of ${path} has a wrong checksum`;
}

function isDamage(error: unknown): boolean {
  return error instanceof FileDamage || (error instanceof Error && "code" in error && DISK_FAULTS.has(error.code));
}
