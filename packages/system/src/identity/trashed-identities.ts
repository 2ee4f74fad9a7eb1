/** Entities and groups in the trash. Each returns under its ID, and so with its shares. */

import { inNamespace, type Namespace } from "@strongroom/core/common";
import type { CoreServices, Gain, SystemContext, TrashKind } from "@strongroom/core/endpoint";
import { type Entity, type Group, refuseLeaver } from "@strongroom/core/identity";
import { IDENTITY_MOUNT } from "@strongroom/core/mounts";
import { type TrashEntry, valueOfContents } from "@strongroom/core/trash";
import { flatMapPaced, nameTaken } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

type Services = Pick<CoreServices, "identities" | "mounts" | "shares">;

const ENTITY = "entity";
const NAMED_MEMBERS = 50;
const ENDED_TOKENS = "Its tokens do not return: it must log in again.";

export interface TrashedEntity {
  readonly entity: Entity;
  readonly entry: TrashEntry;
}

/** Returns the entities in the trash of a namespace. It guards nothing. */
export async function trashedEntities(
  { services, tx }: { readonly services: Pick<CoreServices, "trash" | "trashedPlaces">; readonly tx: Transaction },
  home: Namespace,
): Promise<readonly TrashedEntity[]> {
  const all = await services.trashedPlaces.entries(tx, home);
  const entries = all.filter(({ mountUuid, noun }) => mountUuid === IDENTITY_MOUNT.uuid && noun === ENTITY);
  return await flatMapPaced(tx.pacer, entries, (entry) => [
    { entry, entity: valueOfContents(inNamespace(tx, home, () => services.trash.contents(tx, entry))) as Entity },
  ]);
}

export function trashEntity({ transaction, putInTrash }: SystemContext, entity: Entity): void {
  const paths = [`entity/name/${entity.name.toLowerCase()}`, `entity/id/${entity.id}`];
  putInTrash?.(transaction, { paths, createdAt: [paths[0] ?? "", "entity"], value: entity });
}

export function trashedEntityKind(services: Services): TrashKind<Entity> {
  const { entities, groups } = services.identities;
  return {
    noun: ENTITY,
    along: "Its aliases and memberships go with it. Its tokens end for good.",
    restore({ transaction: tx, nowMs }, entity) {
      if ((entities.surviving(tx, entity.id) ?? entities.byName(tx, entity.name)) !== undefined) throw nameTaken();
      for (const alias of entity.aliases) {
        const other = entities.get(tx, entities.aliasNames.ownerOf(tx, alias) ?? "");
        if (other !== undefined) throw nameTaken(`its alias ${alias.name}, which the entity ${other.name} has now,`);
        if (!entity.disabled) refuseLeaver(entities, tx, { ...alias, aliasCase: "ignored" });
      }
      const groupIds = entity.groupIds.filter((id) => (groups.get(tx, id) ?? groups.trashed(tx, id)) !== undefined);
      const ends = Object.entries(entity.groupEndsMs ?? {});
      entities.save(tx, undefined, {
        ...entity,
        groupIds: groupIds.filter((id) => entity.groupEndsMs?.[id] === undefined),
        groupEndsMs: undefined,
        groupGrants: undefined,
        restoredAt: tx.appliedIndex,
      });
      // Each gets a new grant, so that nothing revives that has ended with the membership.
      for (const [id, endMs] of ends.filter(([id, endMs]) => groupIds.includes(id) && endMs > nowMs))
        groups.setMember(tx, entities.get(tx, entity.id) ?? entity, id, endMs);
      groups.touch(tx, groupIds);
      if (entity.disabled) return { warnings: ["It is disabled, as it was."] };
      const { direct } = groups.ofEntity(tx, entities.get(tx, entity.id) ?? entity);
      const grants = [...grantsOf(services, tx, "entity", entity), ...direct.map(({ name }) => `group ${name}`)];
      return { gains: grants.map((what) => ({ who: entity.name, what })), warnings: [ENDED_TOKENS] };
    },
  };
}

/** Deletes a group. Its members keep its ID while it lies in the trash. */
export function deleteGroup(
  { identities: { groups } }: Pick<Services, "identities">,
  { transaction: tx, putInTrash }: SystemContext,
  group: Group,
): void {
  groups.save(tx, group, undefined);
  if (putInTrash === undefined) return;
  groups.keepMembers(tx, group);
  const paths = [`group/name/${group.name.toLowerCase()}`, `group/id/${group.id}`];
  putInTrash(tx, { paths, createdAt: [paths[0] ?? "", "group"], value: group });
}

export function trashedGroupKind(services: Services): TrashKind<Group> {
  const { groups } = services.identities;
  return {
    noun: "group",
    async restore({ transaction: tx }, deleted) {
      if (groups.byName(tx, deleted.name) !== undefined) throw nameTaken();
      const memberGroupIds = deleted.memberGroupIds.filter((id) => groups.get(tx, id) !== undefined);
      // Other groups may have been nested meanwhile, so that a parent is now among its own members.
      const parents = deleted.parentIds
        .flatMap((id) => groups.get(tx, id) ?? [])
        .filter(({ id }) => !memberGroupIds.some((member) => isAtOrAbove(services, tx, { member, groupId: id })));
      const group = { ...deleted, memberGroupIds, parentIds: [] };
      await groups.restore(tx, group);
      for (const { id } of parents) {
        const parent = groups.get(tx, id);
        if (parent) groups.save(tx, parent, { ...parent, memberGroupIds: [...parent.memberGroupIds, group.id] });
      }
      const lost = deleted.memberGroupIds.length + deleted.parentIds.length - memberGroupIds.length - parents.length;
      const grants = [...grantsOf(services, tx, "group", group), ...parents.map(({ name }) => `group ${name}`)];
      const who = await membersOf(services, tx, group);
      const gains: readonly Gain[] = who === "" ? [] : grants.map((what) => ({ who, what }));
      return { gains, warnings: lost === 0 ? [] : [`It is no longer nested with ${lost} of its former groups.`] };
    },
    async purge(store, { id }) {
      await store.write((tx) => groups.releaseMembers(tx, id));
      return true;
    },
  };
}

function isAtOrAbove({ identities }: Services, tx: Transaction, ids: { member: string; groupId: string }): boolean {
  const { direct, inherited } = identities.groups.ofEntity(tx, { groupIds: [ids.groupId] });
  return [...direct, ...inherited].some(({ id }) => id === ids.member);
}

/** Names the policies and the shares of a holder. */
function grantsOf(services: Services, tx: Transaction, kind: "entity" | "group", holder: Entity | Group): string[] {
  const { entries } = services.mounts.all(tx, "read");
  const shares = services.shares.of(tx, { kind, id: holder.id }).flatMap(({ mountUuid, folder, role }) => {
    const mount = entries.enabled(mountUuid);
    return mount === undefined ? [] : `${role} of ${mount.path}${folder}`;
  });
  return [...holder.policies.map((name) => `policy ${name}`), ...shares];
}

async function membersOf(
  { identities: { entities, groups } }: Services,
  tx: Transaction,
  group: Group,
): Promise<string> {
  const ids = await groups.someMemberIds(tx, group.id, NAMED_MEMBERS + 1);
  const people = ids.slice(0, NAMED_MEMBERS).flatMap((id) => entities.get(tx, id) ?? []);
  return [
    ...people.flatMap(({ name, disabled }) => (disabled ? [] : name)).sort(),
    ...group.memberGroupIds.map((id) => `group ${groups.get(tx, id)?.name}`),
    ...(ids.length > NAMED_MEMBERS ? ["and more"] : []),
  ].join(", ");
}
