/** The entities and groups of the namespace, under the names by which users know them. */
import type { UseQueryResult } from "@tanstack/react-query";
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
}

export interface ListedGroup {
  readonly id: string;
  readonly name: string;
  readonly members: number;
  /** The group's name in a directory, and the login that reports it. */
  readonly alias?: { readonly name: string; readonly mount_path: string } | undefined;
}

/** The first results of a search. */
export interface Found<T> {
  readonly items: readonly T[];
  readonly hasMore: boolean;
  /** Undefined if there are more and a policy filters the list. */
  readonly total: number | undefined;
}

interface BriefEntity {
  readonly name: string;
  readonly logins?: readonly string[];
  readonly disabled?: boolean;
}

type BriefGroup = Pick<ListedGroup, "name" | "alias"> & { readonly num_member_entities: number };

export const PEOPLE_LIST = "identity/entity/id/";
export const GROUP_LIST = "identity/group/id/";
/** This many IDs also fit in one field of a request. */
export const PEOPLE_A_PAGE = 100;

/** With more requests than these, one list of all people is faster. */
const MOST_LOOKUPS = 10;
/** A longer text may not fit in a field of a request. */
const SEARCH_LENGTH = 512;
const GENERATED_NAME = /^(?:entity|group)_[0-9a-f]{8}(?:\.[0-9A-Za-z]{1,16})?$/;
/** The server describes no more groups in one response. */
const GROUPS_A_PAGE = 10_000;

/** Searches people on the server. The query stays without data if the token may not list them. */
export function useFoundPeople(
  text: string,
  { limit = PEOPLE_A_PAGE, enabled = true } = {},
): UseQueryResult<Found<Person>> {
  return useLoad(["people", text.trim(), limit], (signal) => findPeople(text, limit, signal), {
    enabled: useRules().may(PEOPLE_LIST, "list") && enabled,
    keepsLast: true,
  });
}

/** Returns the first people whose names contain each word of the text, the best match first. */
export async function findPeople(text: string, limit: number, signal?: AbortSignal): Promise<Found<Person>> {
  const query = { brief: true, search: text.trim().slice(0, SEARCH_LENGTH).toWellFormed() || undefined, limit };
  const { entries, total } = await described<BriefEntity>(PEOPLE_LIST, query, signal);
  const hasMore = total === undefined ? entries.length === limit : total > entries.length;
  return { items: entries.map(personOf), hasMore, total: hasMore ? total : entries.length };
}

/** Reads the people with these IDs. The query stays without data if the token may not list people. */
export function usePeople(ids: readonly string[]): UseQueryResult<readonly Person[]> {
  const load = async (): Promise<readonly Person[]> => {
    const people = await readTogether(ids);
    return ids.flatMap((id) => withId(people, id) ?? []);
  };
  return useLoad(["people", ids], load, {
    enabled: useRules().may(PEOPLE_LIST, "list") && ids.length > 0,
    keepsLast: ids.length > 1,
  });
}

let batch: { readonly ids: Set<string>; readonly people: Promise<readonly Person[]> } | undefined;

/** Joins the reads of one rendering, so that a table of names takes one request. The result may have more people. */
function readTogether(ids: readonly string[]): Promise<readonly Person[]> {
  const read = async (): Promise<readonly Person[]> => {
    const wanted = [...(batch?.ids ?? [])];
    batch = undefined;
    const count = Math.ceil(wanted.length / PEOPLE_A_PAGE);
    const idsOf = (index: number) => ({ ids: wanted.slice(index * PEOPLE_A_PAGE, (index + 1) * PEOPLE_A_PAGE).join() });
    const parts = count > MOST_LOOKUPS ? [{ brief: true }] : Array.from({ length: count }, (_, index) => idsOf(index));
    const pages = await Promise.all(parts.map((query) => described<BriefEntity>(PEOPLE_LIST, query)));
    return pages.flatMap(({ entries }) => entries.map(personOf));
  };
  batch ??= { ids: new Set(), people: Promise.resolve().then(read) };
  for (const id of ids) batch.ids.add(id);
  return batch.people;
}

function personOf([id, { name, logins = [], disabled = false }]: readonly [string, BriefEntity]): Person {
  return { id, name: shownName(name, logins[0]), logins, entityName: name, isDisabled: disabled };
}

/** Lists all groups by name. The query stays without data if the token may not list them. */
export function useGroups({ enabled = true } = {}): UseQueryResult<readonly ListedGroup[]> {
  const load = async (signal: AbortSignal): Promise<readonly ListedGroup[]> => {
    const groups: ListedGroup[] = [];
    for (let isFull = true; isFull; ) {
      const { entries: page } = await described<BriefGroup>(
        GROUP_LIST,
        { after: groups.at(-1)?.id, limit: GROUPS_A_PAGE },
        signal,
      );
      for (const [id, { name, alias, num_member_entities: members }] of page)
        groups.push({ id, name: shownName(name, alias?.name), members, alias });
      isFull = page.length === GROUPS_A_PAGE;
    }
    return sorted(groups);
  };
  return useLoad(["groups"], load, { enabled: useRules().may(GROUP_LIST, "list") && enabled });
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

async function described<Info>(
  path: string,
  query: Query,
  signal?: AbortSignal,
): Promise<{ entries: (readonly [string, Info])[]; total: number | undefined }> {
  const { keys, key_info: info = {}, total } = await listingOf<Info>(path, { query, signal });
  return { entries: keys.flatMap((id) => (info[id] === undefined ? [] : [[id, info[id]] as const])), total };
}

/** A collator would take longer than the request does. */
function sorted<T extends { readonly name: string }>(items: readonly T[]): readonly T[] {
  return items
    .map((item) => ({ item, key: item.name.toLowerCase() }))
    .sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)))
    .map(({ item }) => item);
}
