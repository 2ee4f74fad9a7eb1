/** The direction from a source to the secrets that follow it. */
import {
  type Follower,
  type LogicalStorage,
  type RequestContext,
  type RestoreContext,
  type RowReader,
  refused,
  type SecretSelection,
  type StandingScope,
  scanNames,
} from "@strongroom/logical";
import { KvRows } from "../kv-rows.ts";
import { FOLDERS } from "../links/link-rows.ts";
import { asFolder } from "../secret-key.ts";
import { compare } from "./compare.ts";
import { recordFormer } from "./former-followers.ts";
import {
  FOLLOWERS,
  type FollowedKey,
  idOf,
  type Place,
  placesOf,
  type Reference,
  referenceOf,
  sourcesOf,
} from "./reference-rows.ts";
import { pathOf } from "./template.ts";

export const MAX_FOLLOWERS = 500;

type Scope = Pick<StandingScope, "mountWith">;

export interface Following extends Place {
  readonly reference: Reference;
}

export function referenceAt({ mountWith }: Scope, { mountUuid, name }: Place): Reference | undefined {
  const home = mountWith(mountUuid);
  return home && referenceOf(home.storage, name);
}

/** Yields the secrets that follow the source itself, and pauses after each. */
export async function* directFollowers(scope: Scope, source: Place): AsyncGenerator<Following> {
  const home = scope.mountWith(source.mountUuid);
  for (const place of (home && FOLLOWERS.read(home.storage, source.name)?.places) ?? []) {
    const follower = followerAt(scope, place, source);
    if (follower !== undefined) yield follower;
    await home?.storage.pacer.step();
  }
}

/** Returns undefined if the secret at `place` does not follow the source. */
export function followerAt(scope: Scope, place: Place, source: Place): Following | undefined {
  const reference = referenceAt(scope, place);
  const follows = reference?.keys.flatMap(sourcesOf).some((each) => idOf(each) === idOf(source));
  return reference !== undefined && follows ? { ...place, reference } : undefined;
}

/** Returns the places of `directFollowers`. */
async function followerPlaces(scope: Scope, source: Place): Promise<Place[]> {
  return await Array.fromAsync(directFollowers(scope, source), ({ mountUuid, name }) => ({ mountUuid, name }));
}

/** Finds the followers of the selected secrets, and theirs. */
export async function allFollowers(
  scope: StandingScope,
  { name, covers }: SecretSelection,
): Promise<readonly Follower[]> {
  const { storage, mount } = scope;
  if (!hasReferences(storage)) return [];
  const folder = asFolder(name);
  const below = await scanNames((inner) => storage.list(FOLLOWERS.path(folder + inner)));
  const names = [...(name === folder ? [] : [name]), ...below.map((each) => folder + each)].filter(covers);
  const waiting: Place[] = names.map((each) => ({ mountUuid: mount.uuid, name: each }));
  const found = new Map<string, Follower>();
  const selected = new Set(waiting.map(idOf));
  const isTraced = (source: Place): boolean => selected.has(idOf(source)) || found.has(idOf(source));
  for (let source = waiting.pop(); source !== undefined; source = waiting.pop()) {
    for (const place of await followerPlaces(scope, source)) {
      if (found.has(idOf(place))) continue;
      found.set(idOf(place), { ...place, isCurrent: () => isCurrent(scope, place, isTraced, new Set()) });
      waiting.push(place);
    }
    await storage.pacer.step();
  }
  return [...found.values()];
}

/** Brings the lists of the sources in line with a change of a secret's keys. Throws `LogicalError` if a list is full. */
export async function reindex(
  scope: Pick<StandingScope, "mountWith" | "nowMs">,
  place: Place,
  { before, after }: Readonly<Record<"before" | "after", readonly FollowedKey[]>>,
): Promise<void> {
  const wanted = new Set(placesOf(after).map(idOf));
  const afterByKey = Map.groupBy(after, ({ key }) => key);
  const isOther = (other: Place): boolean => idOf(other) !== idOf(place);
  const follower = { ...place, mountPath: scope.mountWith(place.mountUuid)?.mount.path };
  for (const source of placesOf([...before, ...after])) {
    const storage = scope.mountWith(source.mountUuid)?.storage;
    if (storage === undefined) continue;
    const keys = before.flatMap((each) => {
      const kept = keysTaken(afterByKey.get(each.key) ?? [], source);
      return [...keysTaken([each], source)].filter((key) => !kept.has(key));
    });
    if (keys.length > 0) recordFormer(storage, { name: source.name, follower, keys, endedMs: Math.floor(scope.nowMs) });
    let places = (FOLLOWERS.read(storage, source.name)?.places ?? []).filter(isOther);
    if (wanted.has(idOf(source))) {
      if (places.length >= MAX_FOLLOWERS) places = (await followerPlaces(scope, source)).filter(isOther);
      if (places.length >= MAX_FOLLOWERS) {
        throw refused(`${pathOf(source, scope.mountWith)} has ${MAX_FOLLOWERS} followers, and may have no more`);
      }
      places.push(follower);
      markMount(storage);
    }
    if (places.length === 0) FOLLOWERS.delete(storage, source.name);
    else FOLLOWERS.write(storage, source.name, { places });
    await storage.pacer.step();
  }
}

export function keysTaken(followed: readonly FollowedKey[], source: Place): Set<string> {
  return new Set(followed.flatMap(sourcesOf).flatMap((each) => (idOf(each) === idOf(source) ? each.key : [])));
}

/** Returns the keys of a deleted reference with a source that has moved since. Another secret may have its name by now. */
export async function movedKeys(context: RestoreContext, keys: readonly FollowedKey[]): Promise<readonly string[]> {
  const moved = new Set<string>();
  for (const source of placesOf(keys))
    if (await context.hasMoved(source.mountUuid, `data/${source.name}`)) moved.add(idOf(source));
  return keys.filter((each) => sourcesOf(each).some((source) => moved.has(idOf(source)))).map(({ key }) => key);
}

/** From now on, each write to the mount looks for references. */
export function markMount(storage: LogicalStorage): void {
  if (!hasReferences(storage)) FOLDERS.write(storage, { links: [], ...FOLDERS.read(storage), hasReferences: true });
}

export function hasReferences(storage: RowReader): boolean {
  return FOLDERS.read(storage)?.hasReferences === true;
}

/** Tells the client that deletes a secret what this means for other secrets. */
export async function deletionWarnings(
  { storage, mount, others }: RequestContext,
  name: string,
): Promise<readonly string[]> {
  if (others === undefined || !hasReferences(storage)) return [];
  const self = { mountUuid: mount.uuid, name };
  const count = (await followerPlaces(others, self)).filter((place) => idOf(place) !== idOf(self)).length;
  return count === 0 ? [] : [`Secrets that follow this one keep their last values: ${count}.`];
}

/** The same after a deletion or destruction of these versions, which matters only if the current one is among them. */
export async function versionWarnings(
  context: RequestContext,
  name: string,
  changed: readonly number[],
): Promise<readonly string[]> {
  const warnings = await deletionWarnings(context, name);
  return warnings.length > 0 && changed.includes(KvRows.of(context).metadata(name)?.currentVersion ?? 0)
    ? warnings
    : [];
}

/** A broken key keeps its last value. That matters if one of its sources `isTraced`. */
async function isCurrent(
  scope: StandingScope,
  place: Place,
  isTraced: (source: Place) => boolean,
  seen: Set<string>,
): Promise<boolean> {
  const [home, reference] = [scope.mountWith(place.mountUuid), referenceAt(scope, place)];
  if (home === undefined || reference === undefined || seen.has(idOf(place))) return true;
  seen.add(idOf(place));
  const { lagging, problems } = await compare({ ...scope, ...home }, place.name, reference.keys);
  if (lagging.size > 0) return false;
  if (reference.keys.some((each) => problems.has(each.key) && sourcesOf(each).some(isTraced))) return false;
  for (const source of placesOf(reference.keys)) if (!(await isCurrent(scope, source, isTraced, seen))) return false;
  return true;
}
