/** A thread that searches this node's audit streams or the archive, for one query after the other. */
import { parentPort, workerData } from "node:worker_threads";
import { NodeAuditDisk, newAbsence, type SearchPage, searchArchive, searchStreams } from "@strongroom/audit/search";
import { present } from "@strongroom/runtime";
import type { FetchedObject, SearchAnswer, SearchJob } from "../wiring/audit-search-threads.ts";
import type { SearchResult } from "../wiring/known-readers.ts";

const requests = present(parentPort, "this file is run as a thread");
const disk = new NodeAuditDisk(workerData as string);

requests.on("message", (job: SearchJob) => {
  if (job.source === "directory") requests.postMessage(inDirectory(job));
  // A failure ends the thread, as that of any other search does.
  else void inArchive(job).then((result) => requests.postMessage(result));
});

function inDirectory(job: SearchJob & { readonly source: "directory" }): SearchAnswer {
  const { query, earlier, indexKey, absence = newAbsence() } = job;
  const offsets = earlier?.offsets ?? new Map<string, number>();
  const progress = { page: earlier && (JSON.parse(earlier.page) as SearchPage), offsets };
  const page = searchStreams(disk, query, { progress, indexKey, absence });
  indexKey.fill(0);
  return {
    page: JSON.stringify(page),
    offsets: page.more ? undefined : offsets,
    ...(absence.names !== "" && { absence }),
  };
}

async function inArchive({ files, ...search }: SearchJob & { readonly source: "archive" }): Promise<SearchResult> {
  const waiting = new Map<string, (file: Uint8Array | undefined) => void>();
  files.on("message", ({ name, file }: FetchedObject) => {
    waiting.get(name)?.(file);
    waiting.delete(name);
  });
  const pages = await searchArchive(search, (name) => {
    files.postMessage(name);
    return new Promise((resolve) => waiting.set(name, resolve));
  });
  search.key.fill(0);
  return { page: JSON.stringify(pages), offsets: undefined };
}
