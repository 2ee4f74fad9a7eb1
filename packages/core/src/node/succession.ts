/**
 * The notices that stop the nodes of the clusters which this one was recovered from (docs/formats/snapshot.md). A notice alone
 * stops those nodes, so they stay encrypted until the hold is released.
 */
import type { Barrier } from "@strongroom/barrier";
import { concatBytes } from "@strongroom/runtime";
import { SUCCESSION_KEY, type Transaction } from "@strongroom/storage";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

const PATH = "core/succession-notices";

/** Keeps a notice beside those of earlier recoveries. */
export function keepSuccessionNotice(tx: Transaction, barrier: Barrier, notice: Uint8Array): void {
  const view = barrier.view(tx, SYSTEM_SCOPE);
  view.put(PATH, concatBytes([view.get(PATH) ?? new Uint8Array(0), notice]));
}

/** Lets every member give the notices to the old nodes that dial it. */
export function publishSuccessionNotices(tx: Transaction, barrier: Barrier): void {
  const notices = barrier.view(tx, SYSTEM_SCOPE).get(PATH);
  if (notices !== undefined) tx.put(SUCCESSION_KEY, 0, notices);
}
