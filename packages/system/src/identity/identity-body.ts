/** Entities, groups and aliases in responses, in Vault's order of keys. */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { type Alias, type Entity, type Group, type GroupAlias, spellingOf } from "@strongroom/core/identity";
import { isAuthMount, type MountEntry, type MountTable } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, type JsonValue } from "@strongroom/logical";
import { entityDigest } from "./check-and-set.ts";

const byAccessor = new WeakMap<MountTable, ReadonlyMap<string, MountEntry>>();

/** The auth method with this accessor, or undefined. */
export function authMountOf(table: MountTable, accessor: string): MountEntry | undefined {
  const found = byAccessor.getOrInsertComputed(table, () => {
    const entries = [table.token.entry, ...table.state.mounts.filter(isAuthMount)];
    return new Map(entries.map((entry) => [entry.accessor, entry]));
  });
  return found.get(accessor);
}

export function entityBody(
  table: MountTable,
  entity: Entity,
  groups: { readonly direct: readonly Group[]; readonly inherited: readonly Group[] },
): JsonMembers {
  const [direct, inherited] = [groups.direct, groups.inherited].map((list) => list.map(({ id }) => id));
  return {
    aliases: entity.aliases.map((alias) => aliasMembers(table, alias, entity.id)),
    creation_time: formatTimestamp(entity.creationTimeMs),
    direct_group_ids: direct ?? [],
    disabled: entity.disabled,
    group_ids: [...(direct ?? []), ...(inherited ?? [])],
    id: entity.id,
    inherited_group_ids: inherited ?? [],
    last_update_time: formatTimestamp(entity.lastUpdateTimeMs),
    merged_entity_ids: orNull(entity.mergedIds),
    metadata: recordBody(entity.metadata),
    name: entity.name,
    namespace_id: table.namespaceId,
    policies: entity.policies,
    settings_digest: entityDigest(entity),
  };
}

export function aliasBody(table: MountTable, alias: Alias, entityId: string): JsonMembers {
  const { externalId: external_id = "", issuer = "" } = alias;
  return { ...aliasMembers(table, alias, entityId), external_id, issuer, namespace_id: table.namespaceId };
}

function aliasMembers(table: MountTable, alias: Alias, entityId: string): JsonMembers {
  return {
    canonical_id: entityId,
    creation_time: formatTimestamp(alias.creationTimeMs),
    custom_metadata: recordBody(alias.customMetadata),
    id: alias.id,
    last_update_time: formatTimestamp(alias.lastUpdateTimeMs),
    local: false,
    merged_from_canonical_ids: orNull(alias.mergedFromIds),
    metadata: recordBody(alias.metadata),
    ...mountMembers(table, alias),
    name: spellingOf(alias),
  };
}

/**
 * `member_entity_ids` leaves out the members with an end. A client that writes the list back would otherwise turn a
 * membership that has ended meanwhile into a lasting one.
 */
export async function groupBody(
  { identities, mounts }: Pick<CoreServices, "identities" | "mounts">,
  { transaction, nowMs }: SystemContext,
  group: Group,
): Promise<JsonMembers> {
  const table = mounts.table(transaction, "read");
  const ends = await identities.groups.memberEnds(transaction, group.id);
  const memberEntityIds = (await identities.groups.memberIds(transaction, group.id)).filter((id) => !ends.has(id));
  const temporary = [...ends].flatMap(([id, endMs]) => (nowMs < endMs ? [[id, formatTimestamp(endMs)] as const] : []));
  return {
    alias: group.alias === undefined ? {} : groupAliasMembers(table, group.alias, group.id),
    creation_time: formatTimestamp(group.creationTimeMs),
    id: group.id,
    last_update_time: formatTimestamp(group.lastUpdateTimeMs),
    member_entity_ids: orNull(memberEntityIds),
    member_group_ids: orNull(group.memberGroupIds),
    metadata: recordBody(group.metadata),
    modify_index: group.modifyIndex,
    name: group.name,
    namespace_id: table.namespaceId,
    parent_group_ids: orNull(group.parentIds),
    policies: group.policies,
    type: group.type,
    ...(temporary.length > 0 && { temporary_members: new Map(temporary) }),
    ...(group.access && {
      approver_group_ids: group.access.approverGroupIds,
      max_access_ttl: group.access.maxTtlSeconds,
      required_approvals: group.access.approvals,
    }),
  };
}

export function groupAliasBody(table: MountTable, alias: GroupAlias, groupId: string): JsonMembers {
  return {
    ...groupAliasMembers(table, alias, groupId),
    custom_metadata: null,
    local: false,
    namespace_id: table.namespaceId,
  };
}

function groupAliasMembers(table: MountTable, alias: GroupAlias, groupId: string): JsonMembers {
  return {
    canonical_id: groupId,
    creation_time: formatTimestamp(alias.creationTimeMs),
    id: alias.id,
    last_update_time: formatTimestamp(alias.lastUpdateTimeMs),
    merged_from_canonical_ids: null,
    metadata: null,
    ...mountMembers(table, alias),
    name: alias.name,
  };
}

/** An alias as listings show it. */
export function briefAlias(
  table: MountTable,
  alias: Pick<Alias, "id" | "name" | "spelling" | "mountAccessor">,
): JsonMembers {
  return { id: alias.id, ...mountMembers(table, alias), name: spellingOf(alias) };
}

/** The path and type are empty if the auth method was disabled. */
export function mountMembers(table: MountTable, { mountAccessor }: Pick<Alias, "mountAccessor">): JsonMembers {
  const mount = authMountOf(table, mountAccessor);
  return { mount_accessor: mountAccessor, mount_path: mount?.path ?? "", mount_type: mount?.type ?? "" };
}

function orNull(ids: readonly string[]): JsonValue {
  return ids.length === 0 ? null : ids;
}

export function recordBody(record: Readonly<Record<string, string>>): JsonValue {
  const members = Object.entries(record);
  return members.length === 0 ? null : new Map(members);
}
