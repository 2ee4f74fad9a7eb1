/** Derives the tokens and the login behind a new token or delegation. */
import type { TokenCreators } from "@strongroom/logical";
import type { TokenEntry } from "./token-entry.ts";

/** Bounds a token's row and each of its audit records. */
const ANCESTORS_MAX = 16;

/** Returns the creators of a token or a delegation that `token` creates. */
export function creatorsWith(token: TokenEntry): TokenCreators {
  const above = token.lineage?.creator;
  const known = (names: readonly string[]): readonly string[] =>
    bounded([...new Set(names)].filter((name) => name !== ""));
  return {
    accessors: known([token.accessor, ...(above?.accessors ?? [])]),
    roles: known([token.lineage?.role ?? "", ...(above?.roles ?? [])]),
    entityId: above?.entityId ?? token.entityId,
    displayName: above?.displayName ?? token.displayName,
  };
}

/** Keeps the nearest ones and the last, which belongs to the login. */
function bounded(chain: readonly string[]): readonly string[] {
  return chain.length <= ANCESTORS_MAX ? chain : [...chain.slice(0, ANCESTORS_MAX - 1), ...chain.slice(-1)];
}
