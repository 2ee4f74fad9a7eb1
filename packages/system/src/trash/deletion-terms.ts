/** Says beforehand what the trash will do with a deletion at a path. */
import { aclPathOf, targetOf } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { trashRuleOf } from "@strongroom/logical";
import type { Acl } from "@strongroom/policy";
import type { TrashScope } from "./deleted-object.ts";

/** A client that may not delete there gets the cluster's time, and so learns nothing about the mounts. */
export function deletionTerms({ services, systems, tx }: TrashScope, acl: Acl, path: string): JsonMembers {
  const { mounts, trash } = services;
  const retention = trash.isAvailable(tx) ? trash.retentionSeconds(tx) : 0;
  const target = targetOf(systems, mounts.table(tx, "read"), path);
  const route = target?.match?.route;
  if (target === undefined || route?.operations.delete === undefined) return { retention };
  const asked = aclPathOf(target, path, (mount) => mounts.storage(tx, mount));
  if (acl.check({ ...asked, operation: "delete", pastGates: true }).outcome === "denied") return { retention };
  if (target.kind === "system") return { retention: target.declared?.trash === undefined ? 0 : retention };
  const rule = trashRuleOf(route, "delete");
  return rule === undefined
    ? { retention: 0 }
    : { retention, ...(rule.except !== undefined && { except: rule.except }) };
}
