/**
 * Collects one page of requests from the lines of audit files, in memory that depends only on the size of the page. A
 * request is listed by the record of its response. The record of the request itself is kept until that one appears.
 */
import { LINE_FEED } from "@strongroom/runtime";
import { logTimeOf } from "../record/log-time.ts";
import { RECORD_START, TIME_END, TIME_LENGTH } from "../stream/lines.ts";
import { summaryOf } from "../tail/record-filter.ts";
import { filterTest } from "./block-filter.ts";
import type { SearchedRecord } from "./found-request.ts";
import { firstPage, positionOf } from "./page.ts";
import { Selection } from "./selection.ts";
import type { FoundRequest, SearchGap, SearchPage, SearchQuery } from "./types.ts";

const TYPE_START = TIME_END + '","type":"'.length;
const ID = '"request":{"id":"';
const LAST_TIME = "9999-01-01T00:00:00.000Z";
/** The most records that are kept while they wait for the other record of their request. */
const UNPAIRED_MAX = 50_000;
/** The bytes of records after which the found requests are cut to a page, whatever their number. */
const UNSORTED_BYTES_MAX = 32 * 1024 * 1024;
/** The starts of the records that stand for requests without describing them, from the end of their time on. */
const SUMMARIES = /","type":"(?:refused"|stream","event":"resumed"|re(?:quest|sponse)","shortened")/y;
/** The third letter of a type tells "refused" and "stream", which may count refused requests, from "request" and "response". */
const COUNTING_AT = TYPE_START + 2;
const COUNTING_LETTERS = [...Buffer.from("fr")];
const SHORTENED = Buffer.from('shortened"');

/** Returns an offset in the first line of interest from the line at `from` on, or -1. */
type Finder = (lines: Buffer, from: number) => number;

export class Collector {
  /** The time of the earliest records that can be on the page. */
  readonly since: string;
  #until: string;
  readonly #query: SearchQuery;
  readonly #selection: Selection;
  #found: FoundRequest[] = [];
  #unsortedBytes = 0;
  /** The position after which requests were cut off, once the page is full. */
  #end: string | undefined;
  /** The records of requests in the period whose responses have not appeared, by id. */
  readonly #open = new Map<string, Buffer>();
  /** The ids of other requests whose responses have not appeared. */
  readonly #openLater = new Set<string>();
  /** The ids of responses that came without their requests, as at the start of a file that is read out of order. */
  readonly #answered = new Set<string>();
  /** For `only`: the last read of each path, by version or by reader. */
  readonly #lastReads = new Map<string, FoundRequest>();
  readonly #finders: readonly Finder[];
  readonly #clientFinders: readonly Finder[];
  readonly #maySelectIn: (filter: Uint8Array) => boolean;
  /** The times of the first records that may hide a selected request, by the reason. */
  readonly #hidden = new Map<string, string>();

  /** `hasShortened`: the lines come from a device, which may have received shortened records. */
  constructor(query: SearchQuery, hasShortened = false) {
    const after = query.after.slice(0, TIME_LENGTH);
    this.since = after > query.since ? after : query.since;
    this.#until = query.until === "" ? LAST_TIME : query.until;
    this.#query = query;
    this.#selection = new Selection(query);
    this.#maySelectIn = filterTest(this.#selection.conditions());
    const summaries = [findCount, ...(hasShortened ? [finderOf(SHORTENED)] : [])];
    this.#finders = [...this.#selection.needles.map(finderOf), ...summaries];
    this.#clientFinders = [...this.clientTexts.map((text) => finderOf(Buffer.from(text))), ...summaries];
  }

  /** The names of the query's client, as records spell them. Empty if it has none, or too many. */
  get clientTexts(): readonly string[] {
    return this.#selection.clientTexts;
  }

  /** The time of the latest records that can be on the page. It moves back once the page is full. */
  get until(): string {
    return this.#until;
  }

  /** True while a request of the period waits for its response. */
  get isWaiting(): boolean {
    return this.#open.size > 0;
  }

  get #keepsLastReads(): boolean {
    return this.#query.only === "reads" || this.#query.only === "readers";
  }

  /** Takes the last reads that an earlier search for the same readers has found. */
  continueFrom({ requests }: SearchPage): void {
    for (const found of requests) if (found.time >= this.since) this.#addRead(found);
  }

  /** False only if the next lines, which have this filter, cannot change the page. A response may have other terms than its request. */
  needs(filter: Uint8Array): boolean {
    return this.isWaiting || this.#maySelectIn(filter);
  }

  /** False only if whole lines cannot change the page of any query with the same `clientTexts`, which must not be empty. */
  mayConcernClient(lines: Buffer): boolean {
    return this.#clientFinders.some((find) => find(lines, 0) >= 0);
  }

  /** Reads whole lines, each with its line break. Keeps no reference to them. */
  read(lines: Buffer): void {
    const searches = this.#finders.map((find) => ({ find, at: -1 }));
    for (let from = 0; from < lines.length; ) {
      let hit = lines.length;
      for (const search of searches) {
        if (search.at < from) search.at = search.find(lines, from);
        if (search.at < 0) search.at = lines.length;
        hit = Math.min(hit, search.at);
      }
      if (hit === lines.length) return;
      const start = hit === from ? from : lines.lastIndexOf(LINE_FEED, hit) + 1;
      from = lines.indexOf(LINE_FEED, hit) + 1 || lines.length;
      this.#line(lines.subarray(start, from));
    }
  }

  /** Lists the requests that still have no response, since no further line can hold it. */
  settle(): void {
    for (const line of this.#open.values()) this.#add(line);
    for (const unpaired of [this.#open, this.#openLater, this.#answered]) unpaired.clear();
  }

  page(): SearchPage {
    this.settle();
    if (this.#keepsLastReads) this.#found = [...this.#lastReads.values()];
    this.#cut();
    const gaps = [...this.#hidden].flatMap(([reason, time]): SearchGap[] =>
      time > this.#until ? [] : [{ node: "", kind: "counted", message: `${reason}, and some of them may match` }],
    );
    const page = { requests: this.#found, more: this.#end !== undefined, gaps, namesTokens: true } as const;
    const { alsoAt, alsoRead } = this.#query;
    return { ...page, ...(alsoAt && { hasAlsoAt: true }), ...(alsoRead && { hasAlsoRead: true }) };
  }

  #line(bytes: Buffer): void {
    const time = bytes.toString("latin1", RECORD_START.length, TIME_END);
    if (time < this.since) return;
    const line = bytes.toString("latin1");
    const isInPeriod = time <= this.#until;
    SUMMARIES.lastIndex = TIME_END;
    if (isInPeriod && SUMMARIES.test(line)) this.#summary(bytes);
    if (!this.#selection.mayTake(line)) return;
    const start = line.indexOf(ID) + ID.length;
    // Taken from the bytes, because a slice of the text would keep the whole line in memory.
    const id = (): string => bytes.toString("latin1", start, line.indexOf('"', start));
    if (line.startsWith('request"', TYPE_START)) {
      this.#request(id(), isInPeriod ? bytes : undefined);
      return;
    }
    if (line.startsWith('response"', TYPE_START)) this.#response(id());
    else if (!line.startsWith('refused"', TYPE_START)) return;
    if (isInPeriod) this.#add(bytes);
  }

  #summary(line: Buffer): void {
    const record = summaryOf(line) as SearchedRecord | undefined;
    if (record === undefined) return;
    const isListed = record.type !== "stream" && this.#selection.take(record) !== undefined;
    if (isListed || !this.#selection.mayHide(record)) return;
    const reason = record.shortened
      ? "some records were shortened for their device"
      : record.type === "stream"
        ? "requests were refused without a record while the audit stream could not be written"
        : "a flood of refused requests was only counted";
    if (record.time <= (this.#hidden.get(reason) ?? record.time)) this.#hidden.set(reason, record.time);
  }

  #request(id: string, line: Buffer | undefined): void {
    if (this.#answered.has(id)) return;
    if (line === undefined) {
      remember(this.#openLater, id);
      return;
    }
    if (this.#open.size < UNPAIRED_MAX) this.#open.set(id, Buffer.from(line));
    else this.#add(line);
  }

  #response(id: string): void {
    if (!this.#open.delete(id) && !this.#openLater.delete(id)) remember(this.#answered, id);
  }

  #add(line: Buffer): void {
    const record = summaryOf(line) as SearchedRecord | undefined;
    const found = record && this.#selection.take(record);
    if (record === undefined || found === undefined) return;
    if (this.#keepsLastReads) {
      const mount = record.request?.mount_accessor ?? (found.via === "" ? "" : undefined);
      this.#addRead(this.#query.only === "reads" && mount !== undefined ? { ...found, mount } : found);
      return;
    }
    const position = positionOf(found);
    if (position <= this.#query.after || position > (this.#end ?? position)) return;
    this.#found.push(found);
    this.#unsortedBytes += line.length;
    if (this.#found.length > 1.5 * this.#query.limit || this.#unsortedBytes > UNSORTED_BYTES_MAX) this.#cut();
  }

  /** Keeps one read more than a page holds, so that the page says that there are more. */
  #addRead(found: FoundRequest): void {
    const { version, client, token, address, consumer = "", via, path, recorded_path = "", present_paths = "" } = found;
    const reader = this.#query.only === "reads" ? version : `${client} ${token} ${address} ${consumer} ${via}`;
    const key = `${this.#query.withWrites ? found.operation : ""} ${reader} ${path} ${recorded_path} ${String(present_paths)}`;
    const known = this.#lastReads.get(key);
    if (known === undefined ? this.#lastReads.size <= this.#query.limit : logTimeOf(known) <= logTimeOf(found))
      this.#lastReads.set(key, found);
  }

  #cut(): void {
    const { requests, more } = firstPage(this.#found, this.#query.limit);
    const last = requests.at(-1);
    this.#found = [...requests];
    this.#unsortedBytes = 0;
    if (!more || last === undefined) return;
    this.#end = positionOf(last);
    this.#until = last.time;
  }
}

function finderOf(needle: Buffer): Finder {
  return (lines, from) => lines.indexOf(needle, from);
}

/** Going from line to line is several times faster than a search for so short a word as "refused". */
function findCount(lines: Buffer, from: number): number {
  for (let at = from; at < lines.length; at = lines.indexOf(LINE_FEED, at) + 1 || lines.length)
    if (COUNTING_LETTERS.includes(lines[at + COUNTING_AT] ?? 0)) return at;
  return -1;
}

function remember(ids: Set<string>, id: string): void {
  if (ids.size >= UNPAIRED_MAX) for (const oldest of [...ids].slice(0, UNPAIRED_MAX / 2)) ids.delete(oldest);
  ids.add(id);
}
