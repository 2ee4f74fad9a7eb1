/** Derives the parts of an origin that follow from the creating token alone. The pipeline adds the bounds. */
import { creatorEntities, type GatedCreator, type Origin, refused, type TokenCreators } from "@strongroom/logical";
import type { TokenEntry } from "./token-entry.ts";

/** The length of each list of an origin. It bounds a token's row, each of its audit records, and the work of a request. */
export const ORIGIN_LIST_MAX = 16;

/** Returns the creators of something that `token` creates. */
export function creatorsWith(token: TokenEntry): TokenCreators {
  const own = {
    accessors: [token.accessor],
    roles: [token.origin?.role ?? ""],
    entityId: token.entityId,
    displayName: token.displayName,
  };
  return joinedCreators(own, token.origin?.creator);
}

/** Returns the tokens behind a secret ID: its creators, and the owner of the secret ID with which they logged in. */
export function ownerOfCredential({ creator, credentialOwner }: Origin = {}): TokenCreators | undefined {
  return creator && joinedCreators(creator, credentialOwner);
}

/** Puts `near` before `far`. */
export function joinedCreators(near: TokenCreators, far: TokenCreators | undefined): TokenCreators {
  const { entityId, displayName } = far ?? near;
  const entityIds = bounded([...creatorEntities(near), ...creatorEntities(far)]);
  return {
    accessors: bounded([...near.accessors, ...(far?.accessors ?? [])]),
    roles: bounded([...near.roles, ...(far?.roles ?? [])]),
    entityId,
    displayName,
    ...(entityIds.some((id) => id !== entityId) && { entityIds }),
  };
}

/**
 * Returns the creators whose gates a child meets that `parent` makes without sudo. One with the child's own policies and
 * entity adds nothing. With `keepsDenies` the child also meets the denies that `parent` meets. Throws `LogicalError` if they
 * are too many, since leaving one out would lift its gates.
 */
export function gatesOfChild(parent: TokenEntry, child: GatedCreator, keepsDenies = false): Origin["gates"] {
  const keyOf = ({ policies, entityId }: GatedCreator): string => JSON.stringify([policies, entityId]);
  const nearest: GatedCreator = { policies: parent.policies, entityId: parent.entityId, withDenies: true };
  const creators = new Map<string, GatedCreator>();
  for (const { withDenies, ...creator } of [nearest, ...(parent.origin?.gates ?? [])]) {
    const key = keyOf(creator);
    if (keepsDenies && withDenies) creators.set(key, { ...creator, withDenies });
    else creators.getOrInsert(key, creator);
  }
  creators.delete(keyOf(child));
  if (creators.size > ORIGIN_LIST_MAX) {
    throw refused(
      `a token can descend from at most ${ORIGIN_LIST_MAX} creators with other policies or entities: create it from a login, or with sudo`,
    );
  }
  return creators.size === 0 ? undefined : [...creators.values()];
}

/** Keeps the nearest names and the last, which belongs to the login. */
function bounded(names: readonly string[]): readonly string[] {
  const chain = [...new Set(names)].filter((name) => name !== "");
  return chain.length <= ORIGIN_LIST_MAX ? chain : [...chain.slice(0, ORIGIN_LIST_MAX - 1), ...chain.slice(-1)];
}
