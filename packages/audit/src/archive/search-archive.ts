/** Searches archived series as `searchStreams` searches a directory. A server runs it on the same threads. */
import { Collector } from "../search/collector.ts";
import { type ExpiredRecords, expiryGaps } from "../search/expiry.ts";
import { CLOCK_STEP_MS, isPast } from "../search/search-streams.ts";
import { blocksOf, type IndexedBlock } from "../search/segment-index.ts";
import type { SearchGap, SearchPage, SearchQuery } from "../search/types.ts";
import { segmentsOf } from "../stream/names.ts";
import type { ArchivedSegment, Mark, Piece } from "./mark.ts";
import { unpackObject } from "./objects.ts";

export interface SearchedSeries {
  readonly mark: Mark;
  /** Segments that end before this time have expired, and may be removed at any moment. */
  readonly oldestMs: number;
}

/** It is plain data, because it travels between threads. */
export interface ArchiveSearch {
  readonly query: SearchQuery;
  readonly series: readonly SearchedSeries[];
  readonly key: Uint8Array;
}

/** Returns a file as it is stored, or undefined if the store does not give it. Never rejects. */
export type FetchObject = (name: string) => Promise<Uint8Array | undefined>;

/** The pieces that are fetched while one is searched. */
const AHEAD = 4;
/** The series that are searched at once, since each mostly waits for the store. */
const SERIES_AT_ONCE = 4;

/** Returns a page for each series, with a gap for the pieces that it needs and cannot read. */
export async function searchArchive({ query, series, key }: ArchiveSearch, fetch: FetchObject): Promise<SearchPage[]> {
  const pages: SearchPage[] = [];
  const waiting = series.entries();
  const work = async (): Promise<void> => {
    for (const [i, each] of waiting) pages[i] = await new SeriesSearch(query, key, fetch).run(each);
  };
  await Promise.all(Array.from({ length: SERIES_AT_ONCE }, work));
  return pages;
}

class SeriesSearch {
  readonly #query: SearchQuery;
  readonly #key: Uint8Array;
  readonly #fetch: FetchObject;
  readonly #collector: Collector;
  readonly #sinceMs: number;
  readonly #unread: Piece[] = [];

  constructor(query: SearchQuery, key: Uint8Array, fetch: FetchObject) {
    this.#query = query;
    this.#key = key;
    this.#fetch = fetch;
    this.#collector = new Collector(query);
    this.#sinceMs = this.#collector.since === "" ? 0 : Date.parse(this.#collector.since);
  }

  async run({ mark, oldestMs }: SearchedSeries): Promise<SearchPage> {
    const expired: ExpiredRecords[] = [...mark.expired];
    for (const segments of Map.groupBy(mark.segments, ({ name }) => segmentsOf([name])[0]?.stream).values()) {
      for (const segment of segments) {
        const lastMs = segment.pieces.at(-1)?.lastMs ?? 0;
        if (lastMs < oldestMs) expired.push({ untilMs: lastMs + 1 });
        else await this.#read(segment);
      }
      this.#collector.settle();
    }
    const { requests, more, gaps } = this.#collector.page();
    const all = [...gaps, ...this.#unreadGaps(mark), ...expiryGaps(expired, this.#sinceMs, this.#query.tenant)];
    const { node } = mark;
    return {
      requests: requests.map((found) => ({ ...found, node })),
      more,
      gaps: all.map((gap) => ({ ...gap, node })),
    };
  }

  async #read({ pieces, index }: ArchivedSegment): Promise<void> {
    const isInPeriod = ({ firstMs, lastMs }: Piece): boolean =>
      lastMs + CLOCK_STEP_MS >= this.#sinceMs && !isPast(this.#collector, firstMs);
    if (!pieces.some(isInPeriod)) return;
    const indexFile = index && (await this.#open(index.name, this.#fetch(index.name)));
    const blocks = (indexFile && blocksOf(indexFile)) ?? [];
    const isNeeded = (piece: Piece, at: number): boolean =>
      isInPeriod(piece) && this.#maySelect(blocks, pieces[at - 1]?.end ?? 0, piece.end);
    const fetched = new Map<Piece, ReturnType<FetchObject>>();
    const fetchOnce = (piece: Piece) => fetched.getOrInsertComputed(piece, ({ name }) => this.#fetch(name));
    for (const [at, piece] of pieces.entries()) {
      if (isNeeded(piece, at)) {
        const file = fetchOnce(piece);
        for (const [i, next] of pieces.slice(at + 1, at + 1 + AHEAD).entries())
          if (isNeeded(next, at + 1 + i)) void fetchOnce(next);
        const lines = await this.#open(piece.name, file);
        if (lines === undefined) this.#unread.push(piece);
        else this.#collector.read(lines);
      }
      fetched.delete(piece);
    }
  }

  /** False only if the index proves that the bytes from `start` to `end` cannot change the page. */
  #maySelect(blocks: readonly IndexedBlock[], start: number, end: number): boolean {
    if ((blocks.at(-1)?.end ?? 0) < end) return true;
    return blocks.some((block, i) => {
      const overlaps = block.end > start && (blocks[i - 1]?.end ?? 0) < end;
      return overlaps && this.#collector.needs(block.filter);
    });
  }

  async #open(name: string, fetching: ReturnType<FetchObject>): Promise<Buffer | undefined> {
    const file = await fetching;
    return file && (await unpackObject(name, file, this.#key).catch(() => undefined));
  }

  #unreadGaps({ untilMs }: Mark): SearchGap[] {
    if (this.#unread.length === 0) return [];
    const fromMs = this.#unread.reduce((ms, { firstMs }) => Math.min(ms, firstMs), untilMs);
    const toMs = this.#unread.reduce((ms, { lastMs }) => Math.max(ms, Math.min(lastMs, untilMs)), fromMs);
    const span = `${new Date(fromMs).toISOString()} and ${new Date(toMs).toISOString()}`;
    return [{ node: "", kind: "missing", message: `its archived records between ${span} are missing or damaged` }];
  }
}
