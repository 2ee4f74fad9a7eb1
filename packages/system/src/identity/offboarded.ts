/** What becomes of a leaver's logins when their aliases are deleted or written again. */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { type Alias, type Entity, type ReportedName, refuseLeaver } from "@strongroom/core/identity";
import { creatorsWith } from "@strongroom/core/token";
import { refused } from "@strongroom/logical";
import { isOffboarded } from "@strongroom/logical/bridge";
import type { Transaction } from "@strongroom/storage";
import { authMountOf } from "./identity-body.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "trash">;

/** Returns the member that names the caller in an alias, so that its offboarding finds the logins that it has bound. */
export function boundByCaller({ token }: SystemContext): Pick<Alias, "boundBy"> {
  return { boundBy: creatorsWith(token) };
}

/** Frees the names whose users are gone, so that a namesake can log in. Returns warnings for the others. */
export function releaseNames(services: Services, tx: Transaction, entity: Entity): string[] {
  if (!entity.disabled) return [];
  const { leaverNames } = services.identities.entities;
  return entity.aliases.flatMap((alias) => {
    if (userState(services, tx, alias) === "absent") {
      leaverNames.remove(tx, alias);
      purgeUser(services, tx, alias);
      return [];
    }
    const leaver = `${alias.name} was offboarded`;
    if (leaverNames.ownerOf(tx, alias)) return `${leaver}, and cannot log in until an alias readmits that name`;
    return isOffboarded(entity) ? `${leaver}, and can now log in again: delete that user at its auth method` : [];
  });
}

/** Throws `LogicalError` if an enabled entity must not get the name. */
export function admitName(services: Services, tx: Transaction, name: ReportedName, readmits: boolean): void {
  const { entities } = services.identities;
  if (!readmits) refuseLeaver(entities, tx, name);
  if (!readmits || !entities.isLockedOut(tx, name)) return;
  if ((userState(services, tx, name) ?? "absent") !== "absent")
    throw refused(`the user ${name.name} may have the leaver's password and policies: delete it first`);
  purgeUser(services, tx, name);
}

/** Once a name is free, a user in the trash would return with the leaver's password. */
function purgeUser({ mounts, trash }: Services, tx: Transaction, alias: Omit<ReportedName, "aliasCase">): void {
  const mountUuid = authMountOf(mounts.table(tx, "write"), alias.mountAccessor)?.uuid ?? "";
  for (const entry of trash.at(tx, { mountUuid, path: `users/${alias.name.toLowerCase()}` }, 0)) trash.purge(tx, entry);
}

/** Undefined if the auth method stores no passwords. */
function userState({ mounts }: Services, tx: Transaction, alias: Omit<ReportedName, "aliasCase">): string | undefined {
  const table = mounts.table(tx, "write");
  const mount = table.byUuid.get(authMountOf(table, alias.mountAccessor)?.uuid ?? "");
  return mount?.backend.passwords?.stateOf(mounts.storage(tx, mount), alias.name.toLowerCase());
}
