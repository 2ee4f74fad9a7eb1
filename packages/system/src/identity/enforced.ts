/**
 * Refuses to delete what an MFA enforcement depends on. A group's members could go on logging in, and so could the people of an
 * entity or an auth method that is created again, since it gets a new ID. The functions throw `LogicalError`.
 */
import { type Enforcement, type Entity, type Group, type Identities, idsOf } from "@strongroom/core/identity";
import { refused } from "@strongroom/logical";
import { isOffboarded } from "@strongroom/logical/bridge";
import type { Transaction } from "@strongroom/storage";

const FIELD_OF = {
  groupIds: "identity_group_ids",
  entityIds: "identity_entity_ids",
  mountAccessors: "auth_method_accessors",
} as const satisfies { [List in keyof Enforcement]?: string };

export function requireUnenforcedGroup(identities: Identities, tx: Transaction, { id, name }: Group): void {
  requireUnnamed(identities, tx, { list: "groupIds", ids: [id], what: `the group ${JSON.stringify(name)}` });
  const enforcements = identities.mfa.covering(tx).filter(([, { groupIds }]) => groupIds.length > 0);
  if (enforcements.length === 0) return;
  for (const parent of identities.groups.ofEntity(tx, { groupIds: [id] }).inherited) {
    const [enforcement] = enforcements.find(([, { groupIds }]) => groupIds.includes(parent.id)) ?? [];
    if (enforcement === undefined) continue;
    throw refused(
      `deleting the group ${JSON.stringify(name)} would lift the second factor that the enforcement ${JSON.stringify(enforcement)} requires through the group ${JSON.stringify(parent.name)}: first remove it from the member_group_ids of the groups above it`,
    );
  }
}

/** The names of an offboarded entity stay locked out after its deletion. */
export function requireUnenforcedEntity(identities: Identities, tx: Transaction, entity: Entity): void {
  if (isOffboarded(entity)) return;
  requireUnnamed(identities, tx, {
    list: "entityIds",
    ids: idsOf(entity),
    what: `the entity ${JSON.stringify(entity.name)}`,
  });
}

export function requireUnenforcedMount(
  identities: Identities,
  tx: Transaction,
  { accessor, path }: { readonly accessor: string; readonly path: string },
): void {
  requireUnnamed(identities, tx, { list: "mountAccessors", ids: [accessor], what: `the auth method at ${path}` });
}

function requireUnnamed(
  { mfa }: Identities,
  tx: Transaction,
  { list, ids, what }: { readonly list: keyof typeof FIELD_OF; readonly ids: readonly string[]; readonly what: string },
): void {
  const [name] = mfa.covering(tx).find(([, enforcement]) => ids.some((id) => enforcement[list].includes(id))) ?? [];
  if (name === undefined) return;
  throw refused(
    `deleting ${what} would lift the second factor that the enforcement ${JSON.stringify(name)} requires: first remove it from ${FIELD_OF[list]} there, or delete the enforcement`,
  );
}
