/** Derives the lineage of a new token: its role, and the tokens and the login behind it. */
import type { TokenLineage } from "@strongroom/audit";
import type { TokenEntry } from "./token-entry.ts";

/** Bounds a token's row and each of its audit records. */
const ANCESTORS_MAX = 16;

/** Unlike a parent, the `creator` is recorded for an orphan too. `role` is a path from the root namespace, or empty. */
export function lineageBelow(creator: TokenEntry, role: string): TokenLineage {
  const above = creator.lineage?.creator;
  const roles = new Set([creator.lineage?.role ?? "", ...(above?.roles ?? [])]);
  roles.delete("");
  return {
    role,
    creator: {
      accessors: bounded([creator.accessor, ...(above?.accessors ?? [])]),
      roles: bounded([...roles]),
      entityId: above?.entityId ?? creator.entityId,
      displayName: above?.displayName ?? creator.displayName,
    },
  };
}

/** Keeps the nearest ones and the last, which belongs to the login. */
function bounded(chain: readonly string[]): readonly string[] {
  return chain.length <= ANCESTORS_MAX ? chain : [...chain.slice(0, ANCESTORS_MAX - 1), ...chain.slice(-1)];
}
