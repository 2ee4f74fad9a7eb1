/** The contract between a step of the list in `steps.ts` and the runner (ADR 126). */
import type { LeaderStore } from "@strongroom/core/background";
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Transaction } from "@strongroom/storage";
import type { ReviewServices } from "../access/review.ts";
import type { HistoryServices } from "../policies/policy-history.ts";

export type MigrationServices = ReviewServices & HistoryServices & Pick<CoreServices, "jobs" | "namespaceKeys">;

export interface Migration {
  /** Operators see it in the log and in `sys/migrations`. */
  readonly name: string;
  /** The step, and each one after it, waits for this cluster version. A step that writes a new format needs it. */
  readonly clusterVersion?: number;
  /**
   * Converts the rows of one namespace, while requests use them. It must be idempotent, and commit nothing where nothing
   * is old: it runs again after an error or a failover, and also on rows that have always had the new format.
   */
  run(work: MigrationWork): Promise<void>;
}

export interface MigrationWork {
  readonly services: MigrationServices;
  readonly namespace: Namespace;
  /** Bound to the namespace, and paced on its account. */
  readonly store: Pick<LeaderStore, "read" | "filled" | "nowMs">;
  /** The last cursor that an interrupted run of this step has committed. */
  readonly cursor: string | undefined;
  /**
   * Commits one command, which must have a bounded size, together with `cursor`. The cursor is stored under the keyring
   * alone, so it holds a storage key or a number, and never a name. Throws like `LeaderStore.write`, and if the namespace
   * was sealed, locked or deleted.
   */
  readonly commit: <T>(body: (tx: Transaction) => Promise<T> | T, cursor?: string) => Promise<T>;
}

/** Returns the number of the last step that may run at a cluster version. The first step has the number 1. */
export function lastStepAt(steps: readonly Migration[], clusterVersion: number): number {
  const waiting = steps.findIndex((step) => (step.clusterVersion ?? 0) > clusterVersion);
  return waiting < 0 ? steps.length : waiting;
}
