/** A thread that searches this node's audit streams, for one query after the other. */
import { parentPort, workerData } from "node:worker_threads";
import { NodeAuditDisk, type SearchPage, type SearchQuery, searchStreams } from "@strongroom/audit/search";
import { present } from "@strongroom/runtime";
import type { SearchResult } from "../wiring/known-readers.ts";

const requests = present(parentPort, "this file is run as a thread");
const disk = new NodeAuditDisk(workerData as string);

requests.on("message", ({ query, earlier }: { readonly query: SearchQuery; readonly earlier?: SearchResult }) => {
  const offsets = earlier?.offsets ?? new Map<string, number>();
  const page = searchStreams(disk, query, { page: earlier && (JSON.parse(earlier.page) as SearchPage), offsets });
  requests.postMessage({ page: JSON.stringify(page), offsets: page.more ? undefined : offsets } satisfies SearchResult);
});
