import { EPOCH_KEY, mapKey } from "../keys.ts";
import type { Transaction } from "../transaction.ts";

/** Makes the command fail if the cluster's epoch is raised after the snapshot, as a cache of the core does. */
export function guardEpoch(tx: Transaction): void {
  tx.addGuard(mapKey(EPOCH_KEY), tx.guardFor(EPOCH_KEY));
}
