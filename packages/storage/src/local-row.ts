import type { Row } from "./row.ts";
import type { ReplicatedStore } from "./store.ts";

/** Reads one row of this node's own state, which may be slightly old. Throws if the table is damaged. */
export function localRow(store: Pick<ReplicatedStore, "localSnapshot">, key: Uint8Array): Row | undefined {
  const snapshot = store.localSnapshot();
  try {
    return snapshot.get(key);
  } finally {
    snapshot.release();
  }
}
