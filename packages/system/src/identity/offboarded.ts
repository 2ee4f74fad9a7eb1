/** What becomes of a leaver's logins when their aliases are deleted. */
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Entity } from "@strongroom/core/identity";
import { isOffboarded } from "@strongroom/logical/bridge";
import type { Transaction } from "@strongroom/storage";
import { authMountOf } from "./identity-body.ts";

/** Frees the names whose users are gone, so that a namesake can log in. Returns warnings for the others. */
export function releaseNames(
  { identities, mounts }: Pick<CoreServices, "identities" | "mounts">,
  tx: Transaction,
  entity: Entity,
): string[] {
  if (!entity.disabled) return [];
  const [{ leaverNames }, table] = [identities.entities, mounts.table(tx, "write")];
  return entity.aliases.flatMap((alias) => {
    const mount = table.byUuid.get(authMountOf(table, alias.mountAccessor)?.uuid ?? "");
    if (mount?.backend.passwords?.stateOf(mounts.storage(tx, mount), alias.name) === "absent") {
      leaverNames.remove(tx, alias);
      return [];
    }
    const leaver = `${alias.name} was offboarded`;
    if (leaverNames.ownerOf(tx, alias)) return `${leaver}, and cannot log in until an alias readmits that name`;
    return isOffboarded(entity) ? `${leaver}, and can now log in again: delete that user at its auth method` : [];
  });
}
