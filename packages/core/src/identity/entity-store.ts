/**
 * Entities, one row each, and the rows that find them: by name, by alias, by group. All change in one command.
 * docs/formats/identity.md lists them.
 */

import { type LogicalError, refused } from "@strongroom/logical";
import { isOffboarded } from "@strongroom/logical/bridge";
import { NO_BYTES } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { AliasNames, type BindingCheck, checkBinding, type ReportedName } from "./alias-names.ts";
import type { Alias, Entity } from "./entity.ts";
import {
  decodeJson,
  type IdentityRows,
  readJson,
  readJsonOnce,
  readText,
  writeJson,
  writeText,
} from "./identity-rows.ts";
import { checkName, NameIndex } from "./names.ts";
import { Predecessors } from "./predecessors.ts";

/** Has the time at which a job next looks at a membership with an end: that end, or 0 once it is withdrawn, lifted or merged. */
export const MEMBER_ENDS = "member-end/";
const COUNT_PAGE = 512;
const names = new NameIndex("entity");

export class EntityStore {
  readonly aliasNames: AliasNames;
  /** The names that aliases of offboarded entities have had. Each stays until an enabled entity has it. */
  readonly leaverNames: AliasNames;
  readonly predecessors: Predecessors;
  readonly #rows: IdentityRows;

  constructor(rows: IdentityRows) {
    this.predecessors = new Predecessors(rows);
    this.#rows = rows;
    this.aliasNames = new AliasNames(rows, "alias-name");
    this.leaverNames = new AliasNames(rows, "leaver-name");
  }

  get(tx: Transaction, id: string): Entity | undefined {
    return id === "" || id.includes("/") ? undefined : readJson<Entity>(this.#rows.view(tx), entityPath(id));
  }

  /** Works like `get` for an id from `ids`, past the cache. */
  listed(tx: Transaction, id: string): Entity | undefined {
    return readJsonOnce<Entity>(this.#rows.view(tx), entityPath(id));
  }

  /** The id of the entity that `id` was merged into, or undefined. */
  mergedInto(tx: Transaction, id: string): string | undefined {
    return id === "" || id.includes("/") ? undefined : readText(this.#rows.view(tx), mergedPath(id));
  }

  /** Works like `get`, and follows a merge. */
  surviving(tx: Transaction, id: string): Entity | undefined {
    const entity = this.get(tx, id);
    const target = entity === undefined ? this.mergedInto(tx, id) : undefined;
    return target === undefined ? entity : this.surviving(tx, target);
  }

  byName(tx: Transaction, name: string): Entity | undefined {
    return this.get(tx, names.find(this.#rows.view(tx), name) ?? "");
  }

  /** If the auth method ignores case and several aliases match, the one with the exact spelling wins. */
  byAliasName(tx: Transaction, name: ReportedName): Entity | undefined {
    return this.get(tx, this.aliasNames.match(tx, name).ownerIds[0] ?? "");
  }

  /**
   * True if a login with this name is refused, also after the alias or the entity of a leaver was deleted. For a name that the
   * auth method does not know, the latest of its predecessors decides that does.
   */
  isLockedOut(tx: Transaction, name: ReportedName): boolean {
    const own = this.#isRefused(tx, name);
    if (own !== undefined) return own;
    for (const mountAccessor of this.predecessors.of(tx, name.mountAccessor)) {
      // It may have spelled names in another way.
      const former = this.#isRefused(tx, { mountAccessor, name: name.name, aliasCase: "ignored" });
      if (former !== undefined) return former;
    }
    return false;
  }

  byAliasId(tx: Transaction, id: string): Entity | undefined {
    if (id === "" || id.includes("/")) return undefined;
    return this.get(tx, readText(this.#rows.view(tx), aliasPath(id)) ?? "");
  }

  ids(tx: Transaction): Promise<readonly string[]> {
    return this.#rows.view(tx).list("entity/");
  }

  /**
   * Yields all entities of the namespace that the transaction has now, a few at a time and in storage order.
   * The results must not be changed.
   */
  pages(tx: Transaction): AsyncGenerator<readonly Entity[]> {
    return this.#rows.pages(tx, { folder: "entity/", decode: decodeJson<Entity> });
  }

  /** Unlike a list, not limited in number. */
  async count(tx: Transaction): Promise<number> {
    const view = this.#rows.view(tx);
    let total = 0;
    let after: Uint8Array | undefined;
    do {
      const page = await view.walkKeys("entity/", { after, limit: COUNT_PAGE });
      total += page.length;
      after = page.at(-1);
    } while (after !== undefined);
    return total;
  }

  names(tx: Transaction): Promise<readonly string[]> {
    return names.list(this.#rows.view(tx));
  }

  aliasIds(tx: Transaction): Promise<readonly string[]> {
    return this.#rows.view(tx).list("alias/");
  }

  /**
   * Creates the entity (no `before`), changes it, or deletes it (no `after`), with all rows that find it. `before` was
   * read in the same transaction. `check` is required to give an existing entity another alias. Throws `LogicalError` if
   * a name is taken, and the errors of `check`.
   */
  save(tx: Transaction, before: Entity | undefined, after: Entity | undefined, check?: BindingCheck): void {
    if (before && after) checkBinding(before, { before: before.aliases, after: after.aliases }, check);
    const view = this.#rows.view(tx);
    const { id } = (after ?? before) as Entity;
    names.change(view, id, { before: before?.name, after: after?.name });
    this.#saveAliases(tx, id, before?.aliases ?? [], after?.aliases ?? []);
    this.#saveLeaverNames(tx, before, after);
    const groups = difference(before?.groupIds ?? [], after?.groupIds ?? []);
    for (const group of groups.removed) view.delete(memberPath(group, id));
    for (const group of groups.added) view.put(memberPath(group, id), NO_BYTES);
    for (const group of Object.keys({ ...before?.groupEndsMs, ...after?.groupEndsMs })) {
      const endMs = after?.groupEndsMs?.[group];
      if (endMs === before?.groupEndsMs?.[group]) continue;
      const path = `${MEMBER_ENDS}${group}/${id}`;
      // A new membership must not put off the job of the one before.
      const dueMs = readText(view, path);
      writeText(view, path, String(Math.min(endMs ?? 0, Number(dueMs ?? endMs ?? 0))));
    }
    const merged = difference(before?.mergedIds ?? [], after?.mergedIds ?? []);
    for (const other of merged.removed) view.delete(mergedPath(other));
    for (const other of merged.added) writeText(view, mergedPath(other), id);
    if (after === undefined) view.delete(entityPath(id));
    else writeJson(view, entityPath(id), after);
  }

  /** The key of the entity's row, and the row as the transaction has it. */
  storageKey(tx: Transaction, id: string): Uint8Array {
    return this.#rows.view(tx).storageKey(entityPath(id));
  }

  /** Undefined for a name that the auth method does not know. */
  #isRefused(tx: Transaction, name: ReportedName): boolean | undefined {
    return this.byAliasName(tx, name)?.disabled ?? (this.leaverNames.match(tx, name).ownerIds.length > 0 || undefined);
  }

  #saveLeaverNames(tx: Transaction, before: Entity | undefined, after: Entity | undefined): void {
    if (before && isOffboarded(before)) for (const alias of before.aliases) this.leaverNames.add(tx, alias, before.id);
    if (after?.disabled !== false || (after.aliases === before?.aliases && !before.disabled)) return;
    for (const alias of after.aliases) if (this.leaverNames.ownerOf(tx, alias)) this.leaverNames.remove(tx, alias);
  }

  /** Only the names and owners of aliases are indexed. */
  #saveAliases(tx: Transaction, id: string, before: readonly Alias[], after: readonly Alias[]): void {
    const view = this.#rows.view(tx);
    const indexOf = ({ id: alias, name, mountAccessor }: Alias): string => JSON.stringify([alias, name, mountAccessor]);
    const [old, next] = [new Set(before.map(indexOf)), new Set(after.map(indexOf))];
    for (const alias of before.filter((each) => !next.has(indexOf(each)))) {
      view.delete(aliasPath(alias.id));
      this.aliasNames.remove(tx, alias);
    }
    for (const alias of after.filter((each) => !old.has(indexOf(each)))) {
      checkName(alias.name, "an alias");
      if (this.aliasNames.ownerOf(tx, alias) !== undefined) throw aliasInUse();
      writeText(view, aliasPath(alias.id), id);
      this.aliasNames.add(tx, alias, id);
    }
  }
}

/** The ids of a group's members are the names below this directory. */
export function membersDirectory(groupId: string): string {
  return `member/${groupId}/`;
}

function memberPath(groupId: string, entityId: string): string {
  return membersDirectory(groupId) + entityId;
}

function entityPath(id: string): string {
  return `entity/${id}`;
}

function mergedPath(id: string): string {
  return `merged/${id}`;
}

function aliasPath(id: string): string {
  return `alias/${id}`;
}

export function aliasInUse(): LogicalError {
  return refused("another alias with this name exists on the mount");
}

export function difference(
  before: readonly string[],
  after: readonly string[],
): { readonly added: readonly string[]; readonly removed: readonly string[] } {
  const [old, next] = [new Set(before), new Set(after)];
  return { added: [...next].filter((id) => !old.has(id)), removed: [...old].filter((id) => !next.has(id)) };
}
