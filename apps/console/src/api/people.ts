/** The entities and groups of the namespace, under the names by which users know them. */
import type { UseQueryResult } from "@tanstack/react-query";
import { encodePath } from "./paths.ts";
import { type Listing, useLoad } from "./queries.ts";
import { type Envelope, orMissing, request } from "./request.ts";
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

interface BriefEntity {
  readonly name: string;
  readonly logins?: readonly string[];
  readonly disabled?: boolean;
}

type BriefGroup = Pick<ListedGroup, "name" | "alias"> & { readonly num_member_entities: number };

export const PEOPLE_LIST = "identity/entity/id/";
export const GROUP_LIST = "identity/group/id/";

const GENERATED_NAME = /^(?:entity|group)_[0-9a-f]{8}$/;
/** The server describes no more groups in one response. */
const GROUPS_A_PAGE = 10_000;

/** Lists all entities by name. The query stays without data if the token may not list them. */
export function usePeople({ enabled = true }: { readonly enabled?: boolean } = {}): UseQueryResult<readonly Person[]> {
  const load = async (signal: AbortSignal): Promise<readonly Person[]> => {
    const entities = await described<BriefEntity>(PEOPLE_LIST, { brief: true }, signal);
    return sorted(
      entities.map(([id, { name, logins = [], disabled = false }]) => ({
        id,
        name: shownName(name, logins[0]),
        logins,
        entityName: name,
        isDisabled: disabled,
      })),
    );
  };
  return useLoad(["people"], load, { enabled: useRules().may(PEOPLE_LIST, "list") && enabled });
}

/** Lists all groups by name. The query stays without data if the token may not list them. */
export function useGroups({
  enabled = true,
}: {
  readonly enabled?: boolean;
} = {}): UseQueryResult<readonly ListedGroup[]> {
  const load = async (signal: AbortSignal): Promise<readonly ListedGroup[]> => {
    const groups: ListedGroup[] = [];
    for (let isFull = true; isFull; ) {
      const page = await described<BriefGroup>(GROUP_LIST, { after: groups.at(-1)?.id, limit: GROUPS_A_PAGE }, signal);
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
  query: Readonly<Record<string, string | number | boolean | undefined>>,
  signal: AbortSignal,
): Promise<(readonly [string, Info])[]> {
  const response = await orMissing(request<Envelope<Listing<Info>>>({ operation: "list", path, query, signal }));
  const { keys = [], key_info: info = {} } = response?.data ?? {};
  return keys.flatMap((id) => (info[id] === undefined ? [] : [[id, info[id]] as const]));
}

/** A collator would take longer than the request does. */
function sorted<T extends { readonly name: string }>(items: readonly T[]): readonly T[] {
  return items
    .map((item) => ({ item, key: item.name.toLowerCase() }))
    .sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)))
    .map(({ item }) => item);
}
