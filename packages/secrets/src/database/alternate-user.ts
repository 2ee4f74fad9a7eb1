/**
 * The second user of a static role. A rotation changes the idle user and then hands that one out, so the credential that
 * applications hold stays valid until the rotation after it.
 */
import { invalidField, refused, rotationBusyError } from "@strongroom/logical";
import { namesUser } from "./statements.ts";
import type { StaticRoleRow } from "./static-role-row.ts";

/** The users whose passwords the role owns. */
export function usersOf({ username, alternate }: StaticRoleRow): readonly string[] {
  return alternate === undefined ? [username] : [username, alternate.username];
}

/** The user that clients get, and that the row's password belongs to. */
export function activeUser({ username, alternate }: StaticRoleRow): string {
  return alternate?.isActive ? alternate.username : username;
}

/** Gives the role the second user `wanted`: "" for none, undefined for the one that it has. Throws `LogicalError`. */
export function withAlternate(role: StaticRoleRow, wanted: string | undefined): StaticRoleRow {
  const after = wanted === undefined || wanted === (role.alternate?.username ?? "") ? role : replaced(role, wanted);
  if (after.alternate !== undefined && after.statements.length > 0 && !namesUser(after.statements)) {
    throw invalidField("with an alternate_username, rotation_statements must name the user as {{username}}");
  }
  return after;
}

function replaced({ alternate, rotation, loginError: _past, ...role }: StaticRoleRow, username: string): StaticRoleRow {
  if (username === role.username) throw invalidField("alternate_username must differ from username");
  if (alternate?.isActive) {
    throw refused("the alternate user is handed out: rotate the role, then change alternate_username");
  }
  // An open rotation may be dropped only together with the user that it changes.
  if (rotation !== undefined && (alternate === undefined || rotation.creates)) throw rotationBusyError();
  return username === "" ? role : { ...role, alternate: { username, isActive: false } };
}
