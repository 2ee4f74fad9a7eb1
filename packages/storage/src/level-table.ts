/**
 * A table in a LevelDB directory. It makes up for weak guarantees of LevelDB. Concurrent batches have no order, so one
 * is written at a time, and what arrives meanwhile is the next. A write after a failed one can be acknowledged and
 * lost, so the first failure disables the table. `compactRange` hides its errors, and does nothing beside a write that
 * LevelDB delays, so `flush` checks whether the log was retired and repeats the call between two writes. LevelDB's own
 * log can have holes after a power cut: an owner with its own log opens with `discardLog`, and finds the tables as of
 * the last completed flush or a later one. Reads verify no checksums, so `LevelCheck` confirms their results.
 */
import { readdir, rm, unlink } from "node:fs/promises";
import { join } from "node:path";
import { threadId } from "node:worker_threads";
import { assert, compareBytes, plainBytes } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { type Iterator, Level } from "level";
import { CompactionWatch } from "./compaction-watch.ts";
import { TableOpenError, TablePoisonedError, TableWriteError } from "./errors.ts";
import type { KeyRange } from "./keys.ts";
import { LevelCheck, type LevelCheckOptions } from "./level-check.ts";
import { LevelImage } from "./level-image.ts";
import { UNPACED, type WorkTimer } from "./pacer.ts";
import { makePrivateDirectory, syncPath } from "./private-directory.ts";
import {
  PAGE_BYTES,
  type Table,
  type TableEntry,
  type TableImage,
  type TableIterator,
  type TableOp,
  type TableSnapshot,
} from "./table.ts";

export interface LevelTableOptions extends LevelCheckOptions {
  /**
   * Lets threads of one process share the table, each by opening the same path. The thread that opens first owns the
   * block cache and must close last. Default: false.
   */
  readonly multithreading?: boolean;
  /**
   * First removes LevelDB's own log, with everything that no flush covers, and images left by a killed process. Only
   * for the thread that opens first.
   */
  readonly discardLog?: boolean;
  /** Called soon after a compaction has read a damaged file. One thread of a process is enough. */
  readonly onCompactedDamage?: ((reason: string) => void) | undefined;
  /** Default: true. */
  readonly createIfMissing?: boolean;
  /** Cache of uncompressed blocks. Default: 32 MiB. */
  readonly cacheBytes?: number;
  /** Written bytes kept in memory before they become a table file. Default: 8 MiB. */
  readonly writeBufferBytes?: number;
}

/** In Node, `Level` is classic-level, which has more features than the universal type. */
type Database = Level<Uint8Array, Uint8Array> & {
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>;
};

type LevelSnapshot = ReturnType<Database["snapshot"]>;

interface ReadOptions {
  readonly keyEncoding: "view";
  readonly valueEncoding: "view";
  readonly snapshot?: LevelSnapshot;
}

/**
 * The format that accepts byte arrays as they are. `buffer` would create a `Buffer` for each, and other encodings copy
 * the options too.
 */
const NATIVE: ReadOptions = { keyEncoding: "view", valueEncoding: "view" };

/** A batch that waits for the current one. */
interface Waiting {
  readonly ops: readonly TableOp[];
  readonly written: () => void;
  readonly failed: (error: unknown) => void;
}

/** Above every key: compacting this range retires the memtable and touches no table file. */
const BEYOND_ALL_KEYS = Uint8Array.of(0xff, 0xff, 0xff, 0xff);

/** A thread's directory for its image. LevelDB recognises its own files by name and ignores it. */
const IMAGE = `image-${threadId}`;
const IMAGES = /^image-\d+(?:-\d+)?$/;
let latestImages = 0;

export class LevelTable implements Table {
  readonly #directory: string;
  readonly #database: Database;
  readonly #check: LevelCheck;
  readonly #onDamage: LevelCheckOptions["onDamage"];
  readonly #compactions: CompactionWatch | undefined;
  #waiting: Waiting[] = [];
  #writing = false;
  /** Runs before the next batch, while no write is in progress. */
  #betweenBatches: (() => Promise<void>) | undefined;
  #writes: Promise<void> = Promise.resolve();
  #flushes: Promise<void> = Promise.resolve();
  #poison: TableWriteError | undefined;
  #closing: Promise<void> | undefined;

  private constructor(directory: string, database: Database, options: LevelTableOptions) {
    const { onCompactedDamage } = options;
    this.#check = new LevelCheck(directory, options, nodeClock);
    this.#onDamage = options.onDamage;
    this.#compactions = onCompactedDamage && new CompactionWatch(directory, onCompactedDamage, nodeTimers);
    this.#compactions?.start();
    this.#directory = directory;
    this.#database = database;
  }

  /**
   * Opens `directory`, and creates it with mode 0700 if it is absent. LevelDB creates its files under the process's
   * umask, which is 0077 from the start. Throws `TableOpenError`.
   */
  static async open(directory: string, options: LevelTableOptions = {}): Promise<LevelTable> {
    const { createIfMissing = true } = options;
    try {
      if (createIfMissing) makePrivateDirectory(directory);
      if (options.discardLog === true) await discardRemains(directory);
      const database = new Level<Uint8Array, Uint8Array>(directory, {
        ...NATIVE,
        // The stored data is encrypted, so it does not compress.
        compression: false,
        createIfMissing,
        multithreading: options.multithreading ?? false,
        cacheSize: options.cacheBytes ?? 32 * 1024 * 1024,
        writeBufferSize: options.writeBufferBytes ?? 8 * 1024 * 1024,
      });
      assert(canCompact(database), "level is classic-level in Node");
      await database.open();
      return new LevelTable(directory, database, options);
    } catch (cause) {
      throw new TableOpenError(`cannot open the table in ${directory}: ${reasonOf(cause)}`, { cause });
    }
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    this.#assertUsable();
    return readSync(this.#database, this.#check, key, NATIVE);
  }

  write(ops: readonly TableOp[]): Promise<void> {
    if (ops.length === 0) return this.#settled();
    try {
      this.#assertUsable();
    } catch (error) {
      return Promise.reject(error);
    }
    const done = new Promise<void>((written, failed) => this.#waiting.push({ ops, written, failed }));
    this.#writes = done.catch(ignore);
    if (!this.#writing) void this.#writeWaiting();
    return done;
  }

  snapshot(): TableSnapshot {
    this.#assertUsable();
    return new LevelTableSnapshot(this.#database, this.#check, (cause) => this.#fail("release a snapshot of", cause));
  }

  image(which?: "latest"): Promise<TableImage> {
    this.#assertUsable();
    if (which === undefined) return this.#image(IMAGE);
    return this.#retireLog().then(() => this.#image(`${IMAGE}-${++latestImages}`));
  }

  /** An image has the files of the table, so its damage is the table's. */
  #image(name: string): Promise<TableImage> {
    return LevelImage.make(this.#directory, join(this.#directory, name), (directory) =>
      LevelTable.open(directory, { discardLog: true, createIfMissing: false, onDamage: this.#onDamage }),
    );
  }

  flush(): Promise<void> {
    const done = this.#flushAfter(this.#flushes);
    this.#flushes = done.catch(ignore);
    return done;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #settled(): Promise<void> {
    this.#assertUsable();
    await this.#writes;
    this.#assertHealthy();
  }

  /**
   * Writes everything that arrived during the last batch as one: a batch costs two thread switches, whatever its size.
   * The native batch copies the operations when it is created; until then the caller must not change `ops`.
   */
  async #writeWaiting(): Promise<void> {
    this.#writing = true;
    while (this.#waiting.length > 0 || this.#betweenBatches !== undefined) {
      const between = this.#betweenBatches;
      if (between !== undefined) {
        this.#betweenBatches = undefined;
        await between();
        continue;
      }
      const together = this.#waiting;
      this.#waiting = [];
      try {
        this.#assertHealthy();
        await this.#writeTogether(together);
        for (const { written } of together) written();
      } catch (error) {
        for (const { failed } of together) failed(error);
      }
    }
    this.#writing = false;
  }

  async #writeTogether(together: readonly Waiting[]): Promise<void> {
    try {
      const batch = this.#database.batch();
      for (const { ops } of together) {
        for (const op of ops) {
          if (op.type === "put") batch.put(op.key, op.value);
          else batch.del(op.key);
        }
      }
      await batch.write();
    } catch (cause) {
      throw this.#fail("write to", cause);
    }
  }

  async #flushAfter(previous: Promise<void>): Promise<void> {
    this.#assertUsable();
    await previous;
    await this.#writes;
    this.#assertHealthy();
    try {
      const before = await logFiles(this.#directory);
      const kept = async () => (await logFiles(this.#directory)).filter((name) => before.includes(name));
      await this.#retireLog();
      // LevelDB deletes a log only once a synced manifest names the synced table that replaces it.
      if ((await kept()).length > 0) await this.#withoutWrites(() => this.#retireLog());
      const needed = await kept();
      if (needed.length > 0) throw new Error(`LevelDB still needs ${needed.join(", ")}: ${await this.#reasonToKeep()}`);
      await syncPath(this.#directory);
    } catch (cause) {
      throw this.#fail("flush", cause);
    }
  }

  /**
   * LevelDB switches logs by an empty write. While it delays another write because compaction lags, it merges the empty
   * one into that and switches nothing.
   */
  #retireLog(): Promise<void> {
    return this.#database.compactRange(BEYOND_ALL_KEYS, BEYOND_ALL_KEYS);
  }

  /** Runs `task` after the current batch. Later batches wait for it. */
  #withoutWrites(task: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#betweenBatches = () => task().then(resolve, reject);
      if (!this.#writing) void this.#writeWaiting();
    });
  }

  /** LevelDB reports a failure in its background work only with the next write. */
  async #reasonToKeep(): Promise<string> {
    try {
      await this.#database.batch().del(BEYOND_ALL_KEYS).write();
      return "its file LOG may say why";
    } catch (error) {
      return reasonOf(error);
    }
  }

  async #close(): Promise<void> {
    await this.#writes;
    await this.#flushes;
    await this.#compactions?.close();
    await this.#database.close();
  }

  #fail(verb: string, cause: unknown): TableWriteError {
    const error = new TableWriteError(`cannot ${verb} the table in ${this.#directory}: ${reasonOf(cause)}`, { cause });
    this.#poison ??= error;
    return error;
  }

  #assertUsable(): void {
    assert(this.#closing === undefined, "a closed table is not used");
    this.#assertHealthy();
  }

  #assertHealthy(): void {
    if (this.#poison === undefined) return;
    throw new TablePoisonedError(
      `the table in ${this.#directory} cannot be used after a failed write; restart the server`,
      { cause: this.#poison },
    );
  }
}

class LevelTableSnapshot implements TableSnapshot {
  readonly #database: Database;
  readonly #check: LevelCheck;
  readonly #snapshot: LevelSnapshot;
  readonly #options: ReadOptions;
  readonly #onCloseError: (cause: unknown) => void;
  #closed = false;

  constructor(database: Database, check: LevelCheck, onCloseError: (cause: unknown) => void) {
    this.#check = check;
    this.#database = database;
    this.#snapshot = database.snapshot();
    this.#options = { ...NATIVE, snapshot: this.#snapshot };
    this.#onCloseError = onCloseError;
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    assert(!this.#closed, "a closed snapshot is not read");
    return readSync(this.#database, this.#check, key, this.#options);
  }

  iterator(range: KeyRange, timer: WorkTimer = UNPACED): TableIterator {
    assert(!this.#closed, "a closed snapshot is not read");
    return new LevelTableIterator(this.#database, this.#check, this.#options, range, timer);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#snapshot.close().catch(this.#onCloseError);
  }
}

class LevelTableIterator implements TableIterator {
  readonly #native: Iterator<Database, Uint8Array, Uint8Array>;
  readonly #check: LevelCheck;
  readonly #range: KeyRange;
  readonly #timer: WorkTimer;
  /** The next page begins at this key or above it. */
  #from: Uint8Array;
  /** After a seek, LevelDB's iterator respects the upper end of its range only if it is at or above the lower end. */
  #ended: boolean;

  constructor(database: Database, check: LevelCheck, options: ReadOptions, range: KeyRange, timer: WorkTimer) {
    this.#check = check;
    this.#from = range.gte;
    this.#range = range;
    this.#timer = timer;
    this.#ended = compareBytes(range.gte, range.lt) >= 0;
    this.#native = database.iterator({ ...options, ...range, fillCache: true, highWaterMarkBytes: PAGE_BYTES });
  }

  async next(count: number): Promise<readonly TableEntry[]> {
    assert(count > 0, "an iterator is asked for something");
    if (this.#ended) return [];
    this.#check.precheck(this.#from);
    let entries: [Uint8Array, Uint8Array][];
    try {
      // The binding takes 32 bits of the count, and reserves memory for as many entries, or ends the process. No page has
      // more entries than bytes.
      entries = await this.#timer.waitFor(this.#native.nextv(Math.min(count, PAGE_BYTES)));
    } catch (cause) {
      throw this.#check.failed(`cannot continue to read a range of a table: ${reasonOf(cause)}`, cause);
    }
    const reached = entries.at(-1)?.[0] ?? this.#range.lt;
    this.#check.confirmRange(this.#from, reached);
    this.#from = reached;
    return entries.map(([key, value]) => ({ key: plainBytes(key), value: plainBytes(value) }));
  }

  seek(key: Uint8Array): void {
    const { gte, lt } = this.#range;
    this.#ended = compareBytes(gte, lt) >= 0 || compareBytes(key, lt) >= 0;
    this.#from = compareBytes(key, gte) > 0 ? key : gte;
    if (!this.#ended) this.#native.seek(this.#from);
  }

  async close(): Promise<void> {
    await this.#native.close();
  }
}

function readSync(
  database: Database,
  check: LevelCheck,
  key: Uint8Array,
  options: ReadOptions,
): Uint8Array | undefined {
  check.precheck(key);
  let value: Uint8Array | undefined;
  try {
    value = database.getSync<Uint8Array, Uint8Array>(key, options);
  } catch (cause) {
    throw check.failed(`cannot read from a table: ${reasonOf(cause)}`, cause);
  }
  check.confirmRow(key, value !== undefined);
  return value === undefined ? undefined : plainBytes(value);
}

function canCompact(database: Level<Uint8Array, Uint8Array>): database is Database {
  return "compactRange" in database && typeof database.compactRange === "function";
}

async function discardRemains(directory: string): Promise<void> {
  for (const name of await logFiles(directory)) await unlink(join(directory, name));
  for (const name of (await readdir(directory)).filter((entry) => IMAGES.test(entry)))
    await rm(join(directory, name), { recursive: true });
}

async function logFiles(directory: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => name.endsWith(".log"));
}

/** abstract-level wraps the actual error in one that only says that something failed. */
function reasonOf(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  return cause.cause === undefined ? cause.message : `${cause.message}: ${reasonOf(cause.cause)}`;
}

function ignore(): void {
  // The caller handles the rejection of the promise itself; this copy only keeps the order.
}
