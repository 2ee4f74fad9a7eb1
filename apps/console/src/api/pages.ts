/** Lists that may be long. The node searches them and sends their first entries, and the user asks for more. */
import type { UseQueryResult } from "@tanstack/react-query";
import { useState } from "react";
import { type LoadOptions, listingOf, useLoad } from "./queries.ts";
import type { Call } from "./request.ts";

/** The words that an entry must contain, and the largest number of entries. */
export interface Asked {
  readonly text: string;
  readonly limit: number;
}

/** The first results of a search. */
export interface Found<T> {
  readonly items: readonly T[];
  readonly hasMore: boolean;
  /** Undefined if there are more and the node has not counted them. */
  readonly total: number | undefined;
}

export type Find<T> = (asked: Asked, signal: AbortSignal) => Promise<T>;

/** A list with the state of its filter. */
export interface Pages<T> {
  readonly query: UseQueryResult<T>;
  readonly filter: string;
  readonly limit: number;
  readonly setFilter: (text: string) => void;
  readonly showMore: () => void;
}

/** This many IDs also fit in one field of a request. */
export const PAGE_SIZE = 100;
export const FIRST_PAGE: Asked = { text: "", limit: PAGE_SIZE };

/** A longer text may not fit in a field of a request. */
const SEARCH_LENGTH = 512;
/** Each search is a record in the audit trail, so a word that is being typed causes only one. */
const TYPING_MS = 150;

/** Keeps the results of the last search until the next ones arrive. */
export function useFound<T>(
  key: readonly unknown[],
  find: Find<T>,
  { text = "", limit = PAGE_SIZE, ...options }: Partial<Asked> & LoadOptions = {},
): UseQueryResult<T> {
  const asked = { text: text.trim(), limit };
  const load = async (signal: AbortSignal): Promise<T> => {
    if (asked.text !== "") await new Promise((resolve) => setTimeout(resolve, TYPING_MS));
    signal.throwIfAborted();
    return await find(asked, signal);
  };
  return useLoad([...key, asked], load, { keepsLast: true, ...options });
}

/**
 * `showMore` doubles the limit. All that is shown thus comes from one response, and one request brings it up to date after
 * a change.
 */
export function usePages<T>(
  key: readonly unknown[],
  find: Find<T>,
  { size = PAGE_SIZE, ...options }: LoadOptions & { readonly size?: number } = {},
): Pages<T> {
  const [{ text, limit }, setAsked] = useState({ text: "", limit: size });
  return {
    query: useFound(key, find, { text, limit, ...options }),
    filter: text,
    limit,
    setFilter: (typed) => setAsked({ text: typed, limit: size }),
    showMore: () => setAsked({ text, limit: 2 * limit }),
  };
}

interface FindOptions<Info, T> extends Pick<Partial<Call>, "operation" | "query" | "signal"> {
  /** Returns undefined for an entry that is not shown. */
  readonly itemOf: (key: string, info: Info | undefined) => T | undefined;
}

/** Searches a list. If the entries that are not shown leave the page short, it asks for ten times as many. */
export async function findEntries<Info, T>(
  path: string,
  { text, limit }: Asked,
  { itemOf, query, ...call }: FindOptions<Info, T>,
): Promise<Found<T>> {
  const search = text.trim().slice(0, SEARCH_LENGTH).toWellFormed();
  // The entry after the page tells that there are more.
  for (let wanted = limit + 1; ; wanted *= 10) {
    const listing = await listingOf<Info>(path, { ...call, query: { ...query, search, limit: wanted } });
    const { keys, key_info: info = {}, total } = listing;
    const items = keys.flatMap((key) => itemOf(key, Object.hasOwn(info, key) ? info[key] : undefined) ?? []);
    if (keys.length !== wanted) return firstOf(items, limit);
    if (items.length > limit) return { ...firstOf(items, limit), total: items.length === wanted ? total : undefined };
  }
}

export interface FoundNames extends Found<string> {
  /** The matches that were left out on the way. */
  readonly hidden: ReadonlySet<string>;
}

/** Searches the names of a list. `shows` leaves out those that are of no use to the token. */
export async function findNames(
  path: string,
  asked: Asked,
  { shows = () => true, ...call }: Pick<Partial<Call>, "operation" | "signal"> & { shows?: (name: string) => boolean },
): Promise<FoundNames> {
  const hidden = new Set<string>();
  const itemOf = (name: string): string | undefined => {
    if (shows(name)) return name;
    hidden.add(name);
    return undefined;
  };
  return { ...(await findEntries(path, asked, { ...call, itemOf })), hidden };
}

/** Cuts a page from a whole list. */
export function firstOf<T>(items: readonly T[], limit: number): Found<T> {
  return { items: items.slice(0, limit), hasMore: items.length > limit, total: items.length };
}

/** Returns a test for texts that contain each word of the filter, in any case. */
export function matcher(filter: string): (text: string) => boolean {
  const words = filter.toLowerCase().split(" ").filter(Boolean);
  return (text) => words.every((word) => text.toLowerCase().includes(word));
}
