/** Orders found requests and cuts them into pages. */
import type { FoundRequest, SearchGap, SearchPage } from "./types.ts";

/** A page holds about this much text for each request of its limit, so that long paths do not multiply its size. */
const AVERAGE_LENGTH_MAX = 200;
const PAGE_LENGTH_MIN = 1024 * 1024;

/** Returns a text that identifies a request and sorts by its time. */
export function positionOf({ time, stream, seq }: FoundRequest): string {
  return `${time}_${stream}_${String(seq).padStart(15, "0")}`;
}

/** Returns the oldest requests that fit a page. A device may have received a record twice, which counts once. */
export function firstPage(found: readonly FoundRequest[], limit: number): Pick<SearchPage, "requests" | "more"> {
  const sorted = [...new Map(found.map((request) => [positionOf(request), request]))];
  sorted.sort(([a], [b]) => (a < b ? -1 : 1));
  const requests: FoundRequest[] = [];
  let room = Math.max(PAGE_LENGTH_MIN, limit * AVERAGE_LENGTH_MAX);
  for (const [, request] of sorted) {
    if (requests.length === limit || room < 0) break;
    requests.push(request);
    const { path, via, consumer = "", client, role, person, error } = request;
    for (const text of [path, via, consumer, client, role, person, error]) room -= text.length;
  }
  return { requests, more: requests.length < sorted.length };
}

/** Merges the pages of several nodes. The result ends where the first of them was cut, so that the next page misses nothing. */
export function mergePages(pages: readonly SearchPage[], limit: number): SearchPage {
  const [end] = pages.flatMap(({ requests, more }) => (more ? requests.slice(-1).map(positionOf) : [])).sort();
  const all = pages.flatMap(({ requests }) => requests);
  const page = firstPage(end === undefined ? all : all.filter((request) => positionOf(request) <= end), limit);
  return { ...page, more: page.more || end !== undefined, gaps: pages.flatMap(({ gaps }) => gaps) };
}

export function describeGap({ node, message }: SearchGap): string {
  return node === "" ? message : `node ${node}: ${message}`;
}
