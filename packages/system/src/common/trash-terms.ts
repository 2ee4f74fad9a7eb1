/** Says beforehand what the trash will do with a deletion. */
import type { CoreServices, Target } from "@strongroom/core/endpoint";
import { trashRuleOf } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

export type TrashTerms = {
  /** How long the trash keeps the object, in seconds. 0 if the deletion is final. */
  readonly retention: number;
  /** Says which deletions of the route are final nevertheless. */
  readonly except?: string;
};

/** Without a target, it returns the terms of the cluster. */
export function trashTerms({ trash }: Pick<CoreServices, "trash">, tx: Transaction, target?: Target): TrashTerms {
  const retention = trash.isAvailable(tx) ? trash.retentionSeconds(tx) : 0;
  if (target?.match === undefined) return { retention };
  if (target.kind === "system") return { retention: target.declared?.trash === undefined ? 0 : retention };
  const rule = trashRuleOf(target.match.route, "delete");
  return rule === undefined
    ? { retention: 0 }
    : { retention, ...(rule.except !== undefined && { except: rule.except }) };
}
