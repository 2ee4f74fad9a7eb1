/** Lists the requests of an application under its own name, and not under that of the person who has made its token. */
import type { FoundRequest } from "./types.ts";

/** The display name of a token that was created without one. */
const UNNAMED = "token";

/**
 * A token is an application's if another token has created it, and it has a name of its own or lacks its maker's entity.
 * Any other token acts as its person. So does a job, such as a link, whose requests have no address.
 */
export function underOwnName(found: FoundRequest): FoundRequest {
  const { client, entity_id: entityId, parent, person, person_id: personId, role } = found;
  const actsAsPerson = entityId !== "" && (client === UNNAMED || client === person);
  if (parent === "" || personId === "" || found.address === "" || actsAsPerson) return found;
  const ownRole = `/${role}`.includes("/auth/token/roles/") ? role : "";
  return { ...found, person: "", person_id: "", role: ownRole, maker: person, maker_id: personId };
}
