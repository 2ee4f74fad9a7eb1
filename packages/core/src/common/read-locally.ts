import { type ReplicatedStore, Transaction } from "@strongroom/storage";

/** Reads this node's own state, which may be slightly old. */
export function readLocally<T>(
  store: ReplicatedStore,
  read: (tx: Transaction) => T,
  readSet?: Transaction["readSet"],
): T {
  const snapshot = store.localSnapshot();
  try {
    return read(new Transaction(snapshot, { readOnly: true, readSet }));
  } finally {
    snapshot.release();
  }
}
