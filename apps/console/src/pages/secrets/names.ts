/** The names in a folder. Where the token may not list, they come from its own rules. */
import type { UseQueryResult } from "@tanstack/react-query";
import {
  type Asked,
  type Found,
  findEntries,
  firstOf,
  matcher,
  type Pages,
  useFound,
  usePages,
} from "../../api/pages.ts";
import { type Call, orElse } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { type DeletionMark, listSecrets, MARK_DELETED, type SecretListing } from "../../api/secret-lists.ts";
import { apiPath, type Entry, entryAt } from "./store.ts";

export interface Names {
  /** Relative to the folder. That of a subfolder ends in a slash. */
  readonly names: readonly string[];
  /** Those whose current version is deleted or destroyed. */
  readonly deleted?: readonly string[];
  /** False if the folder may have other names, and some of these may not exist. */
  readonly isListed: boolean;
}

/** The first of the names that match a filter. */
export type NamesPage = FoundSecrets & Pick<Names, "isListed">;

interface FoundSecrets extends Found<string> {
  /** The secrets whose current version is deleted or destroyed. */
  readonly deleted?: ReadonlySet<string>;
}

/** With `isDeep`, the names are those of the secrets in all subfolders. */
export function useNamePages(folder: Entry, { isDeep = false } = {}): Pages<NamesPage> {
  const rules = useRules();
  return usePages([isDeep ? "scan" : "list", "names", folder.path], (asked, signal) =>
    (isDeep ? findSecrets : findChildren)(folder, rules, asked, signal),
  );
}

/** Returns the first page of a folder. With `onlyFolders`, it has only subfolders. */
export function useNames(folder: Entry, { enabled = true, onlyFolders = false } = {}): UseQueryResult<NamesPage> {
  const rules = useRules();
  return useFound(
    ["list", onlyFolders ? "subfolders" : "names", folder.path],
    (asked, signal) => findChildren(folder, rules, { ...asked, text: onlyFolders ? "/" : "" }, signal),
    { enabled, keepsLast: false },
  );
}

/** Returns the secrets of a folder and of all its subfolders. */
export async function secretsBelow(folder: Entry, rules: Rules, signal?: AbortSignal): Promise<Names> {
  const scanned = await listed(folder, rules, { operation: "scan", signal });
  if (scanned !== undefined) return { ...scanned, isListed: true };
  return await walk(folder, rules, signal);
}

/** Lists folder by folder, for a token that may not scan. */
async function walk(folder: Entry, rules: Rules, signal?: AbortSignal): Promise<Names> {
  const own = await namesIn(folder, rules, signal);
  const deleted = new Set(own.deleted);
  const parts = await Promise.all(
    own.names.map(async (name): Promise<Names> => {
      if (!name.endsWith("/")) return { names: [name], deleted: deleted.has(name) ? [name] : [], isListed: true };
      const below = await secretsBelow(entryAt(folder.mount, folder.name + name), rules, signal);
      const inFolder = (names: readonly string[] = []): string[] => names.map((each) => name + each);
      return { ...below, names: inFolder(below.names), deleted: inFolder(below.deleted) };
    }),
  );
  return {
    names: parts.flatMap(({ names }) => names),
    deleted: parts.flatMap((part) => part.deleted ?? []),
    isListed: [own, ...parts].every(({ isListed }) => isListed),
  };
}

/** True if a path without its last slash is a folder: it has names, or the token's rules cover only what is below it. */
export async function isFolder(entry: Entry, rules: Rules): Promise<boolean> {
  const folder = entryAt(entry.mount, `${entry.name}/`);
  if (!rules.may(apiPath(entry, "data")) && rules.mayBelow(apiPath(folder, "data"))) return true;
  return (await findChildren(folder, rules, { text: "", limit: 1 })).items.length > 0;
}

async function findSecrets(folder: Entry, rules: Rules, asked: Asked, signal: AbortSignal): Promise<NamesPage> {
  const found = await searched(folder, rules, asked, { operation: "scan", signal });
  if (found !== undefined) return { ...found, isListed: true };
  const { names, deleted, isListed } = await walk(folder, rules, signal);
  return { ...firstOf(names.filter(matcher(asked.text)), asked.limit), deleted: new Set(deleted), isListed };
}

async function findChildren(folder: Entry, rules: Rules, asked: Asked, signal?: AbortSignal): Promise<NamesPage> {
  const named = namedIn(folder, rules).filter(matcher(asked.text));
  const found = await searched(folder, rules, asked, { operation: "list", signal });
  if (found === undefined) return { ...firstOf(named, asked.limit), isListed: false };
  return found.hasMore
    ? { ...found, isListed: true }
    : { ...found, ...firstOf(withEmptyFolders(found.items, named), Number.POSITIVE_INFINITY), isListed: true };
}

async function namesIn(folder: Entry, rules: Rules, signal?: AbortSignal): Promise<Names> {
  const named = namedIn(folder, rules);
  const found = await listed(folder, rules, { operation: "list", signal });
  if (found === undefined) return { names: named, isListed: false };
  return { ...found, names: withEmptyFolders(found.names, named), isListed: true };
}

function namedIn(folder: Entry, { namesBelow }: Rules): string[] {
  return [...new Set(["data", "metadata", "subkeys"].flatMap((aspect) => namesBelow(apiPath(folder, aspect))))].sort();
}

/** A folder exists only while it holds a secret, but its first secret is created from its page. */
function withEmptyFolders(keys: readonly string[], named: readonly string[]): readonly string[] {
  const empty = named.filter((name) => name.endsWith("/") && !keys.includes(name));
  return empty.length === 0 ? keys : [...keys, ...empty].sort();
}

/** Returns undefined if the token may not. */
async function searched(
  folder: Entry,
  { may }: Rules,
  asked: Asked,
  call: Pick<Call, "operation" | "signal">,
): Promise<FoundSecrets | undefined> {
  const path = apiPath(folder, "metadata");
  if (!may(path, call.operation)) return undefined;
  const deleted = new Set<string>();
  const itemOf = (name: string, info: DeletionMark | undefined): string => {
    if (info?.deleted) deleted.add(name);
    return name;
  };
  const query = folder.hasVersions ? MARK_DELETED : {};
  const found = await orElse(findEntries(path, asked, { ...call, query, itemOf }), [403], undefined);
  return found && { ...found, deleted };
}

/** Returns undefined if the token may not. */
async function listed(
  folder: Entry,
  { may }: Rules,
  call: Pick<Call, "operation" | "signal">,
): Promise<SecretListing | undefined> {
  const path = apiPath(folder, "metadata");
  if (!may(path, call.operation)) return undefined;
  return await orElse(listSecrets(path, folder.hasVersions, call), [403], undefined);
}
