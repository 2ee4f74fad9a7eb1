/** Reads the audit archive in the stores of all backup schedules, for the members whose records are nowhere else. */
import { asError, type Timers, untilAborted } from "@strongroom/runtime";
import type { SaltSource } from "../salt.ts";
import type { SearchPage, SearchQuery } from "../search/types.ts";
import type { ScheduleStore } from "./archiving-cluster.ts";
import { listMarks, type Mark, memberOfSeries, newestMark } from "./mark.ts";
import { type ArchiveStore, archiveKey, fetchObject, foldersIn, parseObjectName, unpackObject } from "./objects.ts";
import type { ArchiveSearch, FetchObject, SearchedSeries } from "./search-archive.ts";

export interface AuditArchiveParts {
  readonly stores: () => readonly ScheduleStore[];
  readonly keys: SaltSource;
  /** The age at which this node deletes its own records. */
  readonly retentionMs: number;
  readonly timers: Timers;
  /** Runs `searchArchive`, on another thread if there is one. */
  readonly run: (search: ArchiveSearch, fetch: FetchObject) => Promise<readonly SearchPage[]>;
}

export interface FoundMark {
  readonly mark: Mark;
  /** The folder with its pieces. */
  readonly records: ArchiveStore;
}

export interface ArchiveListing {
  /** The newest mark of each series. */
  readonly marks: readonly FoundMark[];
  /** The ids of the members with a series that has no whole mark. */
  readonly unreadable: readonly string[];
  /** Says for each store that could not be read why. */
  readonly failures: readonly string[];
}

const LISTING_MS = 10_000;
/** A store that has not answered is not asked for this long, because an offboarding makes many searches. */
const SILENT_MS = 30_000;
const FETCH_MS = 20_000;
const MARKS_AT_ONCE = 8;

class SilenceError extends Error {
  constructor() {
    super("it does not answer");
  }
}

export class AuditArchive {
  readonly #parts: AuditArchiveParts;
  readonly #silent = new Set<ArchiveStore>();

  constructor(parts: AuditArchiveParts) {
    this.#parts = parts;
  }

  get retentionMs(): number {
    return this.#parts.retentionMs;
  }

  /** Waits only a few seconds for a store. Throws while sealed. */
  list(): Promise<ArchiveListing> {
    return this.#withKey(async (key) => {
      const listings = await Promise.all(
        this.#parts.stores().map(({ schedule, store }) =>
          this.#list(store, key).catch((error: unknown) => {
            const failure = `the store of the backup schedule ${schedule} cannot be read: ${asError(error).message}`;
            return { marks: [], unreadable: [], failures: [failure] };
          }),
        ),
      );
      return {
        marks: listings.flatMap(({ marks }) => marks),
        unreadable: listings.flatMap(({ unreadable }) => unreadable),
        failures: listings.flatMap(({ failures }) => failures),
      };
    });
  }

  /** Returns a page for each series. Rejects if the node is busy or sealed, or the search takes too long. */
  search(series: readonly (FoundMark & SearchedSeries)[], query: SearchQuery): Promise<readonly SearchPage[]> {
    const folders = new Map(series.map(({ mark, records }) => [mark.series, records]));
    const fetch: FetchObject = async (name) => {
      const folder = folders.get(parseObjectName(name)?.series ?? "");
      return folder && (await this.#fetch(folder, name).catch(() => undefined));
    };
    const searched = series.map(({ mark, oldestMs }) => ({ mark, oldestMs }));
    return this.#withKey((key) => this.#parts.run({ query, series: searched, key }, fetch));
  }

  /** Returns the lines of a piece, or undefined if no store has it whole. Throws while sealed. */
  piece(name: string): Promise<Uint8Array | undefined> {
    return this.#withKey(async (key) => {
      for (const { store } of parseObjectName(name)?.kind === "records" ? this.#parts.stores() : []) {
        const file = await this.#fetch(foldersIn(store, key).records, name).catch(() => undefined);
        const lines = file && (await unpackObject(name, file, key).catch(() => undefined));
        if (lines !== undefined) return lines;
      }
      return undefined;
    });
  }

  async #list(store: ArchiveStore, key: Uint8Array): Promise<ArchiveListing> {
    if (this.#silent.has(store)) throw new SilenceError();
    try {
      return await this.#within(LISTING_MS, (signal) => listStore(store, key, signal));
    } catch (error) {
      if (error instanceof SilenceError) {
        this.#silent.add(store);
        this.#parts.timers.after(SILENT_MS, () => this.#silent.delete(store));
      }
      throw error;
    }
  }

  #fetch(folder: ArchiveStore, name: string): Promise<Uint8Array> {
    return this.#within(FETCH_MS, (signal) => fetchObject(folder, name, signal));
  }

  async #within<T>(limitMs: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const late = new AbortController();
    const cancel = this.#parts.timers.after(limitMs, () => late.abort(new SilenceError()));
    try {
      return await untilAborted(work(late.signal), late.signal);
    } finally {
      cancel();
      late.abort();
    }
  }

  async #withKey<T>(use: (key: Uint8Array) => Promise<T>): Promise<T> {
    const key = archiveKey(this.#parts.keys);
    try {
      return await use(key);
    } finally {
      key.fill(0);
    }
  }
}

async function listStore(store: ArchiveStore, key: Uint8Array, signal: AbortSignal): Promise<ArchiveListing> {
  const { marks: folder, records } = foldersIn(store, key);
  const marks: FoundMark[] = [];
  const unreadable: string[] = [];
  const waiting = (await listMarks(folder, "", signal)).entries();
  const work = async (): Promise<void> => {
    for (const [series, names] of waiting) {
      const newest = await newestMark(folder, names, { key, signal });
      if (newest === undefined) unreadable.push(memberOfSeries(series));
      else marks.push({ mark: newest.mark, records });
    }
  };
  await Promise.all(Array.from({ length: MARKS_AT_ONCE }, work));
  return { marks, unreadable, failures: [] };
}
