/** What the operator wants the cluster to be (docs/formats/settings.md). Each difference is a condition. */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

export interface Plan {
  /** 0 allows any number. */
  readonly voters: number;
  /** The hosts for which each member must have a certificate. */
  readonly tlsNames: readonly string[];
  /** Backups must survive any one machine, so each member must be able to read them. */
  readonly sharedBackups: boolean;
}

const PATH = "core/plan";
const ROW = new JsonRow<Plan>("the plan of the cluster", { version: 1 });

export function readPlan(tx: Transaction, barrier: Barrier): Plan | undefined {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH);
}

/** Undefined deletes the plan. */
export function writePlan(tx: Transaction, barrier: Barrier, plan: Plan | undefined): void {
  const view = barrier.view(tx, SYSTEM_SCOPE);
  if (plan === undefined) view.delete(PATH);
  else ROW.write(view, PATH, plan);
}
