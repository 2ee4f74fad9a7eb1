/** The memberships that operators have given to imported entities and groups, in groups that the source does not have. */
import type { Counterparts } from "./counterparts.ts";
import type { ImportRun } from "./import-run.ts";
import { type Item, strings } from "./kind.ts";
import { GROUPS, MEMBER_FIELDS } from "./system-kinds.ts";

/** The groups, by the ID that each member has at the destination. */
export type LocalGrants = ReadonlyMap<string, readonly Item[]>;

/** The memberships of a namesake that was here before are no such grants: they were not meant for the source's client. */
export function localGrants({ from, to, record }: ImportRun, counterparts: Counterparts): LocalGrants {
  const copyIds = new Set<string | undefined>();
  for (const item of from.items.values()) {
    const found = item.kind.withId && counterparts.of(item);
    if (found && (found.id === item.id || record.get(item.path)?.created)) copyIds.add(found.id);
  }
  const imported = record.sourcePaths();
  const grants = new Map<string, Item[]>();
  for (const group of to.items.values()) {
    if (group.kind !== GROUPS || counterparts.isClaimed(group) || imported.has(group.path)) continue;
    for (const id of MEMBER_FIELDS.flatMap((field) => strings(group.body[field]))) {
      if (copyIds.has(id)) grants.set(id, [...(grants.get(id) ?? []), group]);
    }
  }
  return grants;
}
