/** Reads two secrets or two folders, and turns the keys that a person chooses into a change. */
import { variableNamesIn } from "@strongroom/variables";
import {
  type ChangedSecret,
  type Column,
  type Offer,
  type Offers,
  offersBetween,
  staleKeys,
} from "@strongroom/workflows/promote";
import { LocalError, RemoteError } from "../../errors.ts";
import { endpoint, type KvPath, nameOf } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { folderAt } from "../common/shared-folder.ts";
import { type ComparedPlaces, dataOf, findPlaces, namesBelow, type ReadSecret, readBelow } from "./compared-places.ts";

export interface Plan extends Offers, ComparedPlaces {
  /** The secrets of both sides, by their names below the folders. Two single secrets have the empty name. */
  readonly sources: ReadonlyMap<string, ReadSecret>;
  readonly targets: ReadonlyMap<string, ReadSecret>;
}

/** Throws `LocalError` for unusable paths, and `RemoteError` if a secret cannot be read. */
export async function readPlan(api: ServerApi, given: Parameters<typeof findPlaces>[1]): Promise<Plan> {
  const places = await findPlaces(api, given, "versions");
  const { from, to, areFolders } = places;
  if (nameOf(from) === nameOf(to)) throw new LocalError("FROM and TO are the same.");
  if (areFolders && nameOf(to).startsWith(nameOf(from))) throw new LocalError("TO is inside the folder FROM.");
  const names = areFolders ? await namesBelow(api, from) : [""];
  const [sources, targets] = await Promise.all([
    readBelow(api, from, names),
    readBelow(api, to, names, { orKeys: true }),
  ]);
  if (![...sources.values()].some(({ state }) => state === "present"))
    throw new RemoteError(`No secret found at ${nameOf(from)}`, 404);
  const [source, target] = await Promise.all([columnOf(api, from, sources), columnOf(api, to, targets)]);
  return { ...places, sources, targets, ...(await offersBetween(source, target, variableNamesIn)) };
}

/** Returns the offers that the values of `-key` name. Throws `LocalError` for a key that the source lacks. */
export function offersNamed({ from, sources, offers }: Plan, names: readonly string[]): readonly Offer[] {
  const spellings = (secret: string, key: string): string[] => [key, `${secret}#${key}`];
  const known = new Set(
    [...sources].flatMap(([name, secret]) => Object.keys(dataOf(secret)).flatMap((key) => spellings(name, key))),
  );
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw new LocalError(`${nameOf(from)} has no key ${JSON.stringify(unknown)}. Nothing was changed.`);
  const wanted = new Set(names);
  return offers.filter(({ name, key }) => spellings(name, key).some((each) => wanted.has(each)));
}

export function changeOf({ from, to, sources, targets }: Plan, chosen: readonly Offer[]): readonly ChangedSecret[] {
  return [...Map.groupBy(chosen, ({ name }) => name)].map(([name, offers]) => {
    const [source, target] = [sources.get(name), targets.get(name)];
    const changes = offers.map(({ key, state }) => ({
      key,
      before: state === "differs" ? dataOf(target)[key] : undefined,
      after: dataOf(source)[key],
    }));
    const read = { path: endpoint(from, "data") + name, version: source?.metadata?.version ?? 0 };
    return { path: endpoint(to, "data") + name, seen: target?.metadata, changes, source: read };
  });
}

/** Throws `RemoteError` if a chosen value has changed at the source, as it may while a person answers questions. */
export async function requireSameSources(api: ServerApi, plan: Plan, chosen: readonly Offer[]): Promise<void> {
  const bySecret = Map.groupBy(chosen, ({ name }) => name);
  const now = await readBelow(api, plan.from, [...bySecret.keys()]);
  for (const [name, offers] of bySecret) {
    const values = Object.fromEntries(offers.map(({ key }) => [key, dataOf(plan.sources.get(name))[key]]));
    const [stale] = staleKeys(values, dataOf(now.get(name)));
    if (stale === undefined) continue;
    const changed = `${JSON.stringify(stale)} has changed in ${nameOf(plan.from)}${name}`;
    throw new RemoteError(`Nothing was changed, because ${changed}. Repeat the command to compare again.`, 400);
  }
}

async function columnOf(api: ServerApi, place: KvPath, secrets: Plan["sources"]): Promise<Column> {
  const start = place.name.lastIndexOf("/") + 1;
  const found = await folderAt(api, { ...place, name: place.name.slice(0, start) });
  return { api: found.api, folder: found.folder, secret: place.name.slice(start), secrets };
}
