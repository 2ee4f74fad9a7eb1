/** The names in a folder. Where the token may not list, they come from its own rules. */
import type { UseQueryResult } from "@tanstack/react-query";
import { listingOf, useLoad } from "../../api/queries.ts";
import { type Call, orElse } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { apiPath, type Entry, entryAt } from "./store.ts";

export interface Names {
  /** Relative to the folder. That of a subfolder ends in a slash. */
  readonly names: readonly string[];
  /** False if the folder may have other names, and some of these may not exist. */
  readonly isListed: boolean;
}

/** With `isDeep`, the names are those of the secrets in all subfolders. */
export function useNames(folder: Entry, { enabled = true, isDeep = false } = {}): UseQueryResult<Names> {
  const rules = useRules();
  const load = (signal: AbortSignal): Promise<Names> => (isDeep ? secretsBelow : namesIn)(folder, rules, signal);
  return useLoad([isDeep ? "scan" : "list", "names", folder.path], load, { enabled });
}

/** Returns the secrets of a folder and of all its subfolders. */
export async function secretsBelow(folder: Entry, rules: Rules, signal?: AbortSignal): Promise<Names> {
  const scanned = await listed(folder, rules, { operation: "scan", signal });
  if (scanned !== undefined) return { names: scanned, isListed: true };
  const own = await namesIn(folder, rules, signal);
  const parts = await Promise.all(
    own.names.map(async (name): Promise<Names> => {
      if (!name.endsWith("/")) return { names: [name], isListed: true };
      const below = await secretsBelow(entryAt(folder.mount, folder.name + name), rules, signal);
      return { ...below, names: below.names.map((each) => name + each) };
    }),
  );
  return { names: parts.flatMap(({ names }) => names), isListed: [own, ...parts].every(({ isListed }) => isListed) };
}

/** True if a path without its last slash is a folder: it has names, or the token's rules cover only what is below it. */
export async function isFolder(entry: Entry, rules: Rules): Promise<boolean> {
  const folder = entryAt(entry.mount, `${entry.name}/`);
  if (!rules.may(apiPath(entry, "data")) && rules.mayBelow(apiPath(folder, "data"))) return true;
  return (await namesIn(folder, rules)).names.length > 0;
}

async function namesIn(folder: Entry, rules: Rules, signal?: AbortSignal): Promise<Names> {
  const named = new Set(["data", "metadata", "subkeys"].flatMap((aspect) => rules.namesBelow(apiPath(folder, aspect))));
  const keys = await listed(folder, rules, { operation: "list", signal });
  if (keys === undefined) return { names: [...named].sort(), isListed: false };
  // A folder exists only while it holds a secret, but its first secret is created from its page.
  const empty = [...named].filter((name) => name.endsWith("/") && !keys.includes(name));
  return { names: empty.length === 0 ? keys : [...keys, ...empty].sort(), isListed: true };
}

/** Returns undefined if the token may not. */
async function listed(
  folder: Entry,
  { may }: Rules,
  call: Pick<Call, "operation" | "signal">,
): Promise<readonly string[] | undefined> {
  const path = apiPath(folder, "metadata");
  if (!may(path, call.operation)) return undefined;
  return (await orElse(listingOf(path, call), [403], undefined))?.keys;
}
