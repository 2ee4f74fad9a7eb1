/** A thread that runs one search of this node's audit streams, and ends. */
import { parentPort, workerData } from "node:worker_threads";
import { NodeAuditDisk, type SearchQuery, searchStreams } from "@strongroom/audit/search";
import { present } from "@strongroom/runtime";

const { directory, query } = workerData as { readonly directory: string; readonly query: SearchQuery };

// As text, so that the worker that serves requests passes the page on without decoding it.
present(parentPort, "this file is run as a thread").postMessage(
  JSON.stringify(searchStreams(new NodeAuditDisk(directory), query)),
);
