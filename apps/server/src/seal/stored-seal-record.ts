import type { WorkerStore } from "@strongroom/cluster";
import { decodeSealRecord, type SealRecord } from "@strongroom/seal";
import { localRow, SEAL_RECORD_KEY } from "@strongroom/storage";

/** The seal record in this node's own state; undefined before the cluster is initialized. */
export function storedSealRecord(store: Pick<WorkerStore, "localSnapshot">): SealRecord | undefined {
  const row = localRow(store, SEAL_RECORD_KEY);
  return row === undefined ? undefined : decodeSealRecord(row.value);
}
