/** A thread that indexes or compresses this node's complete audit segments, and then ends. */
import { workerData } from "node:worker_threads";
import { compressSegments, indexSegments, NodeAuditDisk } from "@strongroom/audit/search";
import { lowerThreadPriority } from "@strongroom/os";
import type { IndexJob } from "../wiring/audit-indexes.ts";

const { directory, minFreeBytes, key, toCompress } = workerData as IndexJob;
lowerThreadPriority();
try {
  const disk = new NodeAuditDisk(directory, minFreeBytes);
  if (toCompress === undefined) indexSegments(disk, key);
  else compressSegments(disk, toCompress, key);
} finally {
  key.fill(0);
}
