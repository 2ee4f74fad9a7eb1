/** The entities and groups of the namespace, under the names by which users know them. */
import type { UseQueryResult } from "@tanstack/react-query";
import { type Asked, type Found, findEntries, PAGE_SIZE, useFound } from "./pages.ts";
import { encodePath, type Query } from "./paths.ts";
import { listingOf, useLoad } from "./queries.ts";
import { useRules } from "./rules.ts";

export interface Person {
  readonly id: string;
  /** The entity's name, or its first login name if the server generated that name. */
  readonly name: string;
  /** Such as `userpass-mia`. An AppRole has the path of its role. */
  readonly logins: readonly string[];
  readonly entityName: string;
  readonly isDisabled: boolean;
  /** True for an application whose role is deleted or has another role ID, so that no login leads to it. */
  readonly hasEnded: boolean;
}

export interface ListedGroup {
  readonly id: string;
  readonly name: string;
  readonly members: number;
  /** The group's name in a directory, and the login that reports it. */
  readonly alias?: { readonly name: string; readonly mount_path: string } | undefined;
}

interface BriefEntity {
  readonly name: string;
  readonly logins?: readonly string[];
  readonly disabled?: boolean;
  readonly role_ended?: boolean;
}

type BriefGroup = Pick<ListedGroup, "name" | "alias"> & { readonly num_member_entities: number };

export const PEOPLE_LIST = "identity/entity/id/";
export const GROUP_LIST = "identity/group/id/";
/** With more IDs than these, one list of all is faster than their lookups. */
export const MOST_LOOKUPS: number = 10 * PAGE_SIZE;

const GENERATED_NAME = /^(?:entity|group)_[0-9a-f]{8}(?:\.[0-9A-Za-z]{1,16})?$/;

interface SearchOptions<T> {
  /** Leaves out the matches that are of no use. */
  readonly shows?: ((item: T) => boolean) | undefined;
  readonly signal?: AbortSignal;
}

/** The people or the groups, which the node searches by name and finds by ID. */
class Directory<Info, T extends { readonly id: string }> {
  readonly path: string;
  readonly #itemOf: (id: string, info: Info) => T;
  #batch: { readonly ids: Set<string>; readonly items: Promise<readonly T[]> } | undefined;

  constructor(path: string, itemOf: (id: string, info: Info) => T) {
    this.path = path;
    this.#itemOf = itemOf;
  }

  /** Returns the first items whose names contain each word of the text, the best match first. */
  find(asked: Asked, { shows = () => true, signal }: SearchOptions<T> = {}): Promise<Found<T>> {
    const itemOf = (id: string, info: Info | undefined): T | undefined => {
      const item = info && this.#itemOf(id, info);
      return item && shows(item) ? item : undefined;
    };
    return findEntries(this.path, asked, { query: { brief: true }, itemOf, signal });
  }

  /** Returns the items that exist. The calls of one rendering are joined, so that a table of names takes one request. */
  async withIds(ids: readonly string[]): Promise<readonly T[]> {
    this.#batch ??= { ids: new Set(), items: Promise.resolve().then(() => this.#readBatch()) };
    for (const id of ids) this.#batch.ids.add(id);
    const items = await this.#batch.items;
    return ids.flatMap((id) => withId(items, id) ?? []);
  }

  async #readBatch(): Promise<readonly T[]> {
    const wanted = [...(this.#batch?.ids ?? [])];
    this.#batch = undefined;
    if (wanted.length > MOST_LOOKUPS) return await this.#list({ brief: true });
    const parts = Array.from({ length: Math.ceil(wanted.length / PAGE_SIZE) }, (_, index) =>
      this.#list({ ids: wanted.slice(index * PAGE_SIZE, (index + 1) * PAGE_SIZE).join() }),
    );
    return (await Promise.all(parts)).flat();
  }

  async #list(query: Query): Promise<readonly T[]> {
    const { key_info: info = {} } = await listingOf<Info>(this.path, { query });
    return Object.entries(info).map(([id, each]) => this.#itemOf(id, each));
  }
}

export const PEOPLE: Directory<BriefEntity, Person> = new Directory(
  PEOPLE_LIST,
  (id, { name, logins = [], disabled = false, role_ended: hasEnded = false }) => ({
    id,
    name: shownName(name, logins[0]),
    logins,
    entityName: name,
    isDisabled: disabled,
    hasEnded,
  }),
);

export const GROUPS: Directory<BriefGroup, ListedGroup> = new Directory(
  GROUP_LIST,
  (id, { name, alias, num_member_entities: members }) => ({ id, name: shownName(name, alias?.name), members, alias }),
);

/**
 * Searches people or groups. The query stays without data if the token may not list them. `purpose` tells apart
 * searches with different `shows`.
 */
export function useSearchIn<Info, T extends { readonly id: string }>(
  directory: Directory<Info, T>,
  purpose: string,
  {
    shows,
    enabled = true,
    ...asked
  }: Partial<Asked> & Pick<SearchOptions<T>, "shows"> & { readonly enabled?: boolean },
): UseQueryResult<Found<T>> {
  return useFound([directory.path, purpose], (page, signal) => directory.find(page, { shows, signal }), {
    ...asked,
    enabled: useRules().may(directory.path, "list") && enabled,
  });
}

/** Reads the people or groups with these IDs. The query stays without data if the token may not list them. */
export function useWithIds<Info, T extends { readonly id: string }>(
  directory: Directory<Info, T>,
  ids: readonly string[],
): UseQueryResult<readonly T[]> {
  return useLoad([directory.path, ids], () => directory.withIds(ids), {
    enabled: useRules().may(directory.path, "list") && ids.length > 0,
    keepsLast: ids.length > 1,
  });
}

/** Prefers the name of a login to a name that the server has generated. */
export function shownName(name: string, login: string | undefined): string {
  return GENERATED_NAME.test(name) ? (login ?? name) : name;
}

/** Returns the login names that differ from the person's name, as one text. */
export function otherLogins({ name, logins }: Person): string {
  return logins.filter((login) => login !== name).join(", ");
}

const indexes = new WeakMap<object, ReadonlyMap<string, unknown>>();

/** Finds a person or a group in a list, in constant time after the first call. */
export function withId<T extends { readonly id: string }>(list: readonly T[] | undefined, id: string): T | undefined {
  if (list === undefined) return undefined;
  const index = indexes.get(list) ?? new Map(list.map((each) => [each.id, each]));
  indexes.set(list, index);
  return index.get(id) as T | undefined;
}

export function personHref(id: string): string {
  return `/people/${encodePath(id)}`;
}

export function groupHref(id: string): string {
  return `/people/groups/${encodePath(id)}`;
}
