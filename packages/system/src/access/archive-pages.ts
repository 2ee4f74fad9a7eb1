/** The pages that the audit archive adds to those of the members. */
import { positionOf, type SearchGap, type SearchPage, type SearchQuery } from "@strongroom/audit";
import type { CoreServices } from "@strongroom/core/endpoint";
import { asError } from "@strongroom/runtime";
import type { AbsentRecords } from "./absent-records.ts";

/** Returns a page for each archived series, and one with the gaps. */
export async function archivePages(
  { auditArchive }: Pick<CoreServices["dependencies"], "auditArchive">,
  absent: AbsentRecords,
  query: SearchQuery,
): Promise<SearchPage[]> {
  const series = absent.nodes.flatMap((node) => node.series);
  const gaps = [...absent.nodes.flatMap((node) => node.gaps), ...absent.gaps];
  // A failure names the store and its schedule, which are not a tenant's business.
  const failures = absent.failures.map((why) => (query.tenant === undefined ? why : "the archive cannot be read"));
  if (gaps.some(({ kind }) => kind !== "expired"))
    gaps.push(...failures.map((message): SearchGap => ({ node: "", kind: "unreachable", message })));
  const failed = (error: unknown): SearchPage[] => {
    gaps.push({ node: "", kind: "failed", message: `the archive was not searched: ${asError(error).message}` });
    return [];
  };
  const pages = series.length === 0 ? [] : await auditArchive.search(series, query).catch(failed);
  return [...pages, { requests: [], more: false, gaps }];
}

/**
 * Leaves each request on one page only. Two sources have the same stream if a node was set back, or was restored with its old
 * directory. One of them may end between a request and its response.
 */
export function withoutRepeats(pages: readonly SearchPage[]): SearchPage[] {
  const all = pages.flatMap(({ requests }) => requests);
  const answered = new Set(all.filter(({ result }) => result !== "unknown").map(({ request_id: id }) => id));
  // The last request of a page that was cut says where the next page begins.
  const ends = new Set(pages.flatMap(({ requests, more }) => (more ? requests.slice(-1) : [])));
  const listed = new Set(ends.values().map(positionOf));
  return pages.map((page) => ({
    ...page,
    requests: page.requests.filter((found) => {
      if (ends.has(found)) return true;
      const isRepeated =
        listed.has(positionOf(found)) || (found.result === "unknown" && answered.has(found.request_id));
      listed.add(positionOf(found));
      return !isRepeated;
    }),
  }));
}
