/** Merges entities that are the same person or machine. */

import type { Alias, BindingCheck, Entity, Identities } from "@strongroom/core/identity";
import { type LogicalError, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

export interface Merge {
  readonly to: Entity;
  readonly from: readonly Entity[];
  /** The aliases that stay where two are on one mount. */
  readonly aliasIdsToKeep: readonly string[];
  /** True if the TOTP secrets of the others replace those of `to`. */
  readonly replacesSecrets: boolean;
  readonly check: BindingCheck;
  /** Names the caller in the aliases that move. */
  readonly bound: Pick<Alias, "boundBy">;
  readonly nowMs: number;
}

/**
 * `to` gets the aliases, groups, tokens, login enforcements and TOTP secrets of the others; its name, metadata and
 * policies stay. Throws `LogicalError` if two aliases or secrets conflict and the request does not say which to keep, or
 * if the merge would enable a disabled entity.
 */
export function mergeEntities(
  tx: Transaction,
  { entities, groups, mfa }: Pick<Identities, "entities" | "groups" | "mfa">,
  { to, from, aliasIdsToKeep, replacesSecrets, check, bound, nowMs }: Merge,
): void {
  // The tokens of the others get the policies of `to`, even if no alias moves.
  check(to);
  const keep = new Set(aliasIdsToKeep);
  const aliases = new Map(to.aliases.map((alias) => [alias.mountAccessor, alias]));
  for (const entity of from) {
    if (entity.disabled && !to.disabled) {
      const message = `the entity ${entity.id} is disabled, and the merge would let it log in: enable it, or disable ${to.id}`;
      throw refused(message);
    }
    mfa.moveSecrets(tx, { fromId: entity.id, toId: to.id, replaces: replacesSecrets });
    for (const moved of entity.aliases) {
      const alias: Alias = { ...moved, ...bound, mergedFromIds: [...new Set([...moved.mergedFromIds, entity.id])] };
      const other = aliases.get(alias.mountAccessor);
      if (other !== undefined && keep.has(other.id) === keep.has(alias.id)) throw conflict(other, alias);
      if (other === undefined || keep.has(alias.id)) aliases.set(alias.mountAccessor, alias);
    }
    entities.save(tx, entity, undefined);
  }
  const merged: Entity = {
    ...to,
    aliases: [...aliases.values()],
    ...groups.joinedMemberships([to, ...from]),
    mergedIds: [...to.mergedIds, ...from.flatMap(({ id, mergedIds }) => [id, ...mergedIds])],
    restoredAt: Math.max(...[to, ...from].map(({ restoredAt = 0 }) => restoredAt)) || undefined,
    lastUpdateTimeMs: Math.floor(nowMs),
  };
  entities.save(tx, to, merged, check);
  groups.touch(tx, merged.groupIds);
}

function conflict(a: Alias, b: Alias): LogicalError {
  return refused(
    `the entities have the aliases ${a.id} (${JSON.stringify(a.name)}) and ${b.id} (${JSON.stringify(b.name)}) on one mount, ${a.mountAccessor}: name exactly one of them in conflicting_alias_ids_to_keep; the other is deleted`,
  );
}
