/**
 * Groups, one row each, with the rows that find them by name and alias. Which entities are members is in the entities'
 * rows, and in an index by group. The members of an internal group change only in commands that write the group's own
 * row, so a transaction that has listed them and guards that row misses none.
 */

import { refused } from "@strongroom/logical";
import { NO_BYTES } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { groupsEpoch, raiseEpochs } from "../common/epochs.ts";
import { namespaceOf } from "../common/namespace.ts";
import { AliasNames, type BindingCheck, checkBinding, type ReportedName } from "./alias-names.ts";
import { type Entity, grantsOf } from "./entity.ts";
import { difference, type EntityStore, MEMBER_ENDS, membersDirectory } from "./entity-store.ts";
import type { Group, GroupAlias } from "./group.ts";
import { decodeJson, type IdentityRows, readJson, readText, writeJson, writeText } from "./identity-rows.ts";
import { checkName, NameIndex } from "./names.ts";

const names = new NameIndex("group");
/** Has a row for each deleted group whose id is still in the rows of entities. */
export const DELETED = "deleted-group/";
/** Has a row for each group in the trash. Its members keep its id. */
export const TRASHED = "trashed-group/";
/** Each takes two rows, and a command has a limited number. */
const MAX_CHANGED_MEMBERS = 1500;

export interface TrashedGroup {
  /** The auth method that reports the members of an external group. */
  readonly mountAccessor?: string | undefined;
  /** True once its memberships with an end have new grants, so that nothing revives that has ended with them. */
  readonly hasNewGrants: boolean;
}

export class GroupStore {
  readonly aliasNames: AliasNames;
  readonly #rows: IdentityRows;
  readonly #entities: EntityStore;
  readonly #nowMs: () => number;

  constructor(rows: IdentityRows, entities: EntityStore, nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#rows = rows;
    this.aliasNames = new AliasNames(rows, "group-alias-name");
    this.#entities = entities;
  }

  get(tx: Transaction, id: string): Group | undefined {
    return id === "" || id.includes("/") ? undefined : readJson<Group>(this.#rows.view(tx), groupPath(id));
  }

  byName(tx: Transaction, name: string): Group | undefined {
    return this.get(tx, names.find(this.#rows.view(tx), name) ?? "");
  }

  /** If the auth method ignores case and several aliases match, the one with the exact spelling wins. */
  byAliasName(tx: Transaction, name: ReportedName): Group | undefined {
    return this.get(tx, this.aliasNames.match(tx, name).ownerIds[0] ?? "");
  }

  byAliasId(tx: Transaction, id: string): Group | undefined {
    if (id === "" || id.includes("/")) return undefined;
    return this.get(tx, readText(this.#rows.view(tx), aliasPath(id)) ?? "");
  }

  ids(tx: Transaction): Promise<readonly string[]> {
    return this.#rows.view(tx).list("group/");
  }

  /** Yields all groups of the transaction's namespace. They must not be changed. */
  pages(tx: Transaction): AsyncGenerator<readonly Group[]> {
    return this.#rows.pages(tx, { folder: "group/", decode: decodeJson<Group> });
  }

  names(tx: Transaction): Promise<readonly string[]> {
    return names.list(this.#rows.view(tx));
  }

  aliasIds(tx: Transaction): Promise<readonly string[]> {
    return this.#rows.view(tx).list("group-alias/");
  }

  /** The ids of the entities that are direct members. */
  memberIds(tx: Transaction, groupId: string): Promise<readonly string[]> {
    return this.#rows.view(tx).list(membersDirectory(groupId));
  }

  /** The ends of the direct memberships that have one, by the id of the entity. Some may have passed. */
  async memberEnds(tx: Transaction, groupId: string): Promise<ReadonlyMap<string, number>> {
    const view = this.#rows.view(tx);
    const ends = new Map<string, number>();
    for (const id of await view.list(`${MEMBER_ENDS}${groupId}/`, { fence: view.storageKey(groupPath(groupId)) })) {
      const endMs = this.#entities.get(tx, id)?.groupEndsMs?.[groupId];
      if (endMs !== undefined) ends.set(id, endMs);
      await tx.pacer.step();
    }
    return ends;
  }

  /** Sets one membership: until a time, `lasting`, or `none`. The caller touches the group. */
  setMember(tx: Transaction, entity: Entity, groupId: string, until: number | "lasting" | "none"): void {
    const { [groupId]: _, ...others } = entity.groupEndsMs ?? {};
    const ends = typeof until === "number" ? { ...others, [groupId]: until } : others;
    const groupIds = [...entity.groupIds.filter((id) => id !== groupId), ...(until === "none" ? [] : [groupId])];
    const running = until === "none" ? [] : grantsOf(entity, groupId, this.#nowMs());
    // A later command that changes the entity has seen this one, and so has a higher index.
    if (typeof until === "number" && tx.earlier !== undefined) tx.mustRunFirst = true;
    const grants = running.length === 0 && typeof until === "number" ? [`${entity.id}@${tx.appliedIndex}`] : running;
    this.#entities.save(tx, entity, {
      ...entity,
      groupIds,
      groupEndsMs: Object.keys(ends).length > 0 ? ends : undefined,
      groupGrants: storedGrants({ ...entity.groupGrants, [groupId]: grants }),
    });
  }

  /** Returns the memberships that entities have together. Each ends with the last of theirs, and never if one has no end. */
  joinedMemberships(entities: readonly Entity[]): Pick<Entity, "groupIds" | "groupEndsMs" | "groupGrants"> {
    const ends = new Map<string, number>();
    const grants: Record<string, readonly string[]> = {};
    for (const entity of entities) {
      for (const id of entity.groupIds) {
        ends.set(id, Math.max(ends.get(id) ?? 0, entity.groupEndsMs?.[id] ?? Number.POSITIVE_INFINITY));
        grants[id] = [...(grants[id] ?? []), ...grantsOf(entity, id, this.#nowMs())];
      }
    }
    const limited = [...ends].filter(([, endMs]) => Number.isFinite(endMs));
    return {
      groupIds: [...ends.keys()],
      groupEndsMs: limited.length === 0 ? undefined : Object.fromEntries(limited),
      groupGrants: storedGrants(grants),
    };
  }

  /** Returns at most `limit` of the members, in no particular order. */
  async someMemberIds(tx: Transaction, groupId: string, limit: number): Promise<readonly string[]> {
    const directory = membersDirectory(groupId);
    const rows = await this.#rows.view(tx).walk(directory, { limit });
    return rows.map(({ path }) => path.slice(directory.length));
  }

  /**
   * Creates the group (no `before`), changes it, or deletes it (no `after`), with the rows that find it and the parents
   * of its member groups. The entities of a deleted group keep its id until `sweep`. `check` is required to give an
   * existing group another alias. Throws `LogicalError` if a name is taken, and the errors of `check`.
   */
  save(tx: Transaction, before: Group | undefined, after: Group | undefined, check?: BindingCheck): void {
    if (before && after?.alias)
      checkBinding(before, { before: before.alias ? [before.alias] : [], after: [after.alias] }, check);
    const view = this.#rows.view(tx);
    const group = (after ?? before) as Group;
    names.change(view, group.id, { before: before?.name, after: after?.name });
    this.#saveAlias(tx, group.id, before?.alias, after?.alias);
    const children = difference(before?.memberGroupIds ?? [], after?.memberGroupIds ?? []);
    for (const id of children.removed) {
      this.#change(tx, id, (child) => ({ parentIds: child.parentIds.filter((parent) => parent !== group.id) }));
    }
    for (const id of children.added) this.#change(tx, id, (child) => ({ parentIds: [...child.parentIds, group.id] }));
    raiseEpochs(tx, [groupsEpoch(namespaceOf(tx).id)]);
    if (after !== undefined) {
      writeJson(view, groupPath(after.id), after);
      return;
    }
    for (const id of group.parentIds) {
      this.#change(tx, id, (parent) => ({ memberGroupIds: parent.memberGroupIds.filter((each) => each !== group.id) }));
    }
    view.delete(groupPath(group.id));
    view.put(DELETED + group.id, NO_BYTES);
  }

  /**
   * Makes exactly `entityIds` the members without an end of an internal group that exists. Throws `LogicalError` if one
   * of them does not exist, or if too many change at once.
   */
  async setMembers(tx: Transaction, groupId: string, entityIds: readonly string[]): Promise<void> {
    const view = this.#rows.view(tx);
    const fence = view.storageKey(groupPath(groupId));
    const ends = await this.memberEnds(tx, groupId);
    const lasting = (await view.list(membersDirectory(groupId), { fence })).filter((id) => !ends.has(id));
    const { added, removed } = difference(lasting, entityIds);
    if (added.length + removed.length > MAX_CHANGED_MEMBERS) {
      throw refused(
        `a request can add and remove at most ${MAX_CHANGED_MEMBERS} members, this one changes ${added.length + removed.length}: send the list in steps`,
      );
    }
    for (const id of removed) {
      const entity = this.#entities.get(tx, id);
      if (entity !== undefined) this.setMember(tx, entity, groupId, "none");
      await tx.pacer.step();
    }
    for (const id of added) {
      const entity = this.#entities.get(tx, id);
      if (entity === undefined) {
        throw refused(`invalid entity ID ${JSON.stringify(id)}`);
      }
      this.setMember(tx, entity, groupId, "lasting");
      await tx.pacer.step();
    }
    this.touch(tx, [groupId]);
  }

  /** Part of every command that changes the members of these groups, except for external groups at a login. */
  touch(tx: Transaction, groupIds: readonly string[]): void {
    for (const id of groupIds) this.#change(tx, id, () => ({}));
  }

  /** The groups that an entity is a member of, direct ones first. Skips deleted groups and ended memberships. */
  ofEntity(
    tx: Transaction,
    { groupIds: all, groupEndsMs: ends }: Pick<Entity, "groupIds" | "groupEndsMs">,
  ): { readonly direct: readonly Group[]; readonly inherited: readonly Group[] } {
    const groupIds =
      ends === undefined ? all : all.filter((id) => this.#nowMs() < (ends[id] ?? Number.POSITIVE_INFINITY));
    const direct = groupIds.flatMap((id) => this.get(tx, id) ?? []);
    const seen = new Set(groupIds);
    const inherited: Group[] = [];
    const waiting = direct.flatMap(({ parentIds }) => parentIds);
    for (let id = waiting.pop(); id !== undefined; id = waiting.pop()) {
      if (seen.has(id)) continue;
      seen.add(id);
      const group = this.get(tx, id);
      if (group === undefined) continue;
      inherited.push(group);
      waiting.push(...group.parentIds);
    }
    return { direct, inherited };
  }

  /** True if the group was deleted, and entities may still have its id. */
  awaitsSweep(tx: Transaction, id: string): boolean {
    return this.#rows.view(tx).get(DELETED + id) !== undefined;
  }

  trashed(tx: Transaction, id: string): TrashedGroup | undefined {
    return readJson<TrashedGroup>(this.#rows.view(tx), TRASHED + id);
  }

  /** Puts off the sweep of a group that the transaction has deleted, until `releaseMembers`. */
  keepMembers(tx: Transaction, { id, alias }: Group): void {
    const view = this.#rows.view(tx);
    view.delete(DELETED + id);
    writeJson(view, TRASHED + id, { mountAccessor: alias?.mountAccessor, hasNewGrants: false });
  }

  releaseMembers(tx: Transaction, id: string): void {
    if (this.trashed(tx, id) === undefined) return;
    const view = this.#rows.view(tx);
    view.delete(TRASHED + id);
    view.put(DELETED + id, NO_BYTES);
  }

  /** Creates a group of the trash again, with the members that it has kept. Throws like `save`. */
  async restore(tx: Transaction, group: Group): Promise<void> {
    this.save(tx, undefined, group);
    if (this.trashed(tx, group.id)?.hasNewGrants === false)
      await this.renewGrants(tx, group.id, [...(await this.memberEnds(tx, group.id)).keys()]);
    this.#rows.view(tx).delete(TRASHED + group.id);
  }

  /** Ends the memberships that have an end, and grants those that are running again. */
  async renewGrants(tx: Transaction, groupId: string, entityIds: readonly string[]): Promise<void> {
    for (const id of entityIds) {
      const entity = this.#entities.get(tx, id);
      const endMs = entity?.groupEndsMs?.[groupId];
      await tx.pacer.step();
      if (entity === undefined || endMs === undefined) continue;
      this.setMember(tx, entity, groupId, "none");
      if (endMs > this.#nowMs()) this.setMember(tx, this.#entities.get(tx, id) ?? entity, groupId, endMs);
    }
  }

  /** Removes a deleted group from entities that were its members; without any, forgets the group. */
  sweep(tx: Transaction, groupId: string, entityIds: readonly string[]): void {
    const view = this.#rows.view(tx);
    if (entityIds.length === 0) view.delete(DELETED + groupId);
    for (const id of entityIds) {
      const entity = this.#entities.get(tx, id);
      if (entity === undefined) view.delete(membersDirectory(groupId) + id);
      else this.setMember(tx, entity, groupId, "none");
    }
  }

  #saveAlias(tx: Transaction, groupId: string, before: GroupAlias | undefined, after: GroupAlias | undefined): void {
    const view = this.#rows.view(tx);
    if (before !== undefined) {
      view.delete(aliasPath(before.id));
      this.aliasNames.remove(tx, before);
    }
    if (after === undefined) return;
    checkName(after.name, "an alias");
    if (this.aliasNames.ownerOf(tx, after) !== undefined) {
      throw refused("another group has an alias with this name on the mount");
    }
    writeText(view, aliasPath(after.id), groupId);
    this.aliasNames.add(tx, after, groupId);
  }

  #change(tx: Transaction, id: string, change: (group: Group) => Partial<Group>): void {
    const group = this.get(tx, id);
    if (group !== undefined) writeJson(this.#rows.view(tx), groupPath(id), { ...group, ...change(group) });
  }
}

function storedGrants(grants: NonNullable<Entity["groupGrants"]>): Entity["groupGrants"] {
  const given = Object.entries(grants).filter(([, { length }]) => length > 0);
  return given.length > 0 ? Object.fromEntries(given) : undefined;
}

function groupPath(id: string): string {
  return `group/${id}`;
}

function aliasPath(id: string): string {
  return `group-alias/${id}`;
}
