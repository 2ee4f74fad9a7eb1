/** The list of all conversions of stored data, and the point at which new data enters it. */
import type { Barrier } from "@strongroom/barrier";
import { type Namespace, namespaceOf } from "@strongroom/core/common";
import { clusterVersionOf, type Transaction, UnavailableError } from "@strongroom/storage";
import { ALIAS_SPELLINGS } from "./alias-spellings.ts";
import { hasCompleteJobIndex, JOB_INDEX, markJobIndexComplete } from "./job-index.ts";
import { lastStepAt, type Migration } from "./migration.ts";
import { MOUNT_TABLE } from "./mount-table.ts";
import { ProgressRows } from "./progress-rows.ts";
import { PROTECTIONS } from "./protections.ts";
import { SHARES } from "./share-conversion.ts";

/** Rows store positions in this list, so a new step goes to its end, and none is ever removed. */
export const MIGRATIONS: readonly Migration[] = [
  JOB_INDEX, // 1
  MOUNT_TABLE, // 2
  ALIAS_SPELLINGS, // 3
  SHARES, // 4
  PROTECTIONS, // 5
];

/** Records that a new cluster has no old rows. */
export function startCluster(tx: Transaction, barrier: Barrier): void {
  markJobIndexComplete(tx);
  new ProgressRows(barrier).putEverywhere(tx, MIGRATIONS.length);
}

/** Records that a new namespace has no old rows. It still needs a step that waits, since members write old rows until then. */
export function startNamespace(tx: Transaction, barrier: Barrier, namespace: Namespace): void {
  new ProgressRows(barrier).put(tx, namespace, { step: lastStepAt(MIGRATIONS, clusterVersionOf(tx)) });
}

/** Records how far a namespace has come that goes to the trash, where no step runs. */
export function suspendNamespace(tx: Transaction, barrier: Barrier, namespace: Namespace): void {
  const rows = new ProgressRows(barrier);
  rows.put(tx, namespace, rows.of(tx, namespace));
}

/** Lets a namespace that returns from the trash make up for the steps that it has missed. */
export function resumeNamespace(tx: Transaction, barrier: Barrier, namespace: Namespace): void {
  const rows = new ProgressRows(barrier);
  const { step } = rows.of(tx, namespace, 0);
  if (step < rows.everywhere(tx)) rows.putEverywhere(tx, step);
}

/** Throws `UnavailableError` while an alias of the transaction's namespace may be missing under its other spellings. */
export function requireAliasSpellings(tx: Transaction, barrier: Barrier): void {
  // The release that began to record spellings also brought the index of jobs.
  if (hasCompleteJobIndex(tx)) return;
  if (new ProgressRows(barrier).of(tx, namespaceOf(tx)).step > MIGRATIONS.indexOf(ALIAS_SPELLINGS)) return;
  throw new UnavailableError("the aliases of this namespace are being migrated, so a first login must wait: try again");
}
