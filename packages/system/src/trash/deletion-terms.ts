/** Tells a client beforehand what the trash will do with its deletion at a path. */
import { aclPathOf, targetOf } from "@strongroom/core/endpoint";
import type { Acl } from "@strongroom/policy";
import { type TrashTerms, trashTerms } from "../common/trash-terms.ts";
import type { TrashScope } from "./deleted-object.ts";

/** A client that may not delete there gets the cluster's time, and so learns nothing about the mounts. */
export function deletionTerms({ services, systems, tx }: TrashScope, acl: Acl, path: string): TrashTerms {
  const { mounts } = services;
  const target = targetOf(systems, mounts.table(tx, "read"), path);
  if (target?.match?.route.operations.delete === undefined) return trashTerms(services, tx);
  const asked = aclPathOf(target, path, (mount) => mounts.storage(tx, mount));
  const isDenied = acl.check({ ...asked, operation: "delete", pastGates: true }).outcome === "denied";
  return trashTerms(services, tx, isDenied ? undefined : target);
}
