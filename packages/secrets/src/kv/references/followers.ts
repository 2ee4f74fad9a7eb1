/** The direction from a source to the secrets that follow it. */
import {
  type Follower,
  type LogicalStorage,
  type RequestContext,
  refused,
  type SecretSelection,
  type StandingScope,
  scanNames,
} from "@strongroom/logical";
import { KvRows } from "../kv-rows.ts";
import { FOLDERS } from "../links/link-rows.ts";
import { compare } from "./compare.ts";
import {
  FOLLOWERS,
  type FollowedKey,
  idOf,
  type Place,
  placesOf,
  type Reference,
  referenceOf,
} from "./reference-rows.ts";
import { pathOf } from "./template.ts";

const MAX_FOLLOWERS = 500;

type Scope = Pick<StandingScope, "mountWith">;

export interface Following extends Place {
  readonly reference: Reference;
}

export function referenceAt({ mountWith }: Scope, { mountUuid, name }: Place): Reference | undefined {
  const home = mountWith(mountUuid);
  return home && referenceOf(home.storage, name);
}

export function directFollowers(scope: Scope, source: Place): readonly Following[] {
  const home = scope.mountWith(source.mountUuid);
  return ((home && FOLLOWERS.read(home.storage, source.name)?.places) ?? []).flatMap((place) => {
    const reference = referenceAt(scope, place);
    const follows = reference !== undefined && placesOf(reference.keys).some((each) => idOf(each) === idOf(source));
    return follows ? { ...place, reference } : [];
  });
}

/** Finds the followers of the selected secrets, and theirs. */
export async function allFollowers(
  scope: StandingScope,
  { name, covers }: SecretSelection,
  pause: () => Promise<void>,
): Promise<readonly Follower[]> {
  const { storage, mount } = scope;
  if (!hasReferences(storage)) return [];
  const folder = name === "" || name.endsWith("/") ? name : `${name}/`;
  const below = await scanNames((inner) => storage.list(FOLLOWERS.path(folder + inner)));
  const names = [...(name === folder ? [] : [name]), ...below.map((each) => folder + each)].filter(covers);
  const waiting: Place[] = names.map((each) => ({ mountUuid: mount.uuid, name: each }));
  const found = new Map<string, Follower>();
  for (let source = waiting.pop(); source !== undefined; source = waiting.pop()) {
    for (const { reference: _, ...place } of directFollowers(scope, source)) {
      if (found.has(idOf(place))) continue;
      found.set(idOf(place), { ...place, isCurrent: () => isCurrent(scope, place, new Set()) });
      waiting.push(place);
    }
    await pause();
  }
  return [...found.values()];
}

/** Brings the lists of the sources in line with a change of a secret's keys. Throws `LogicalError` if a list is full. */
export function reindex(
  scope: Scope,
  follower: Place,
  { before, after }: Readonly<Record<"before" | "after", readonly FollowedKey[]>>,
): void {
  const wanted = new Set(placesOf(after).map(idOf));
  const isOther = (place: Place): boolean => idOf(place) !== idOf(follower);
  for (const source of placesOf([...before, ...after])) {
    const storage = scope.mountWith(source.mountUuid)?.storage;
    if (storage === undefined) continue;
    let places = (FOLLOWERS.read(storage, source.name)?.places ?? []).filter(isOther);
    if (wanted.has(idOf(source))) {
      if (places.length >= MAX_FOLLOWERS) {
        places = directFollowers(scope, source)
          .filter(isOther)
          .map(({ mountUuid, name }) => ({ mountUuid, name }));
      }
      if (places.length >= MAX_FOLLOWERS) {
        throw refused(`${pathOf(source, scope.mountWith)} has ${MAX_FOLLOWERS} followers, and may have no more`);
      }
      places.push(follower);
      markMount(storage);
    }
    if (places.length === 0) FOLLOWERS.delete(storage, source.name);
    else FOLLOWERS.write(storage, source.name, { places });
  }
}

/** From now on, each write to the mount looks for references. */
export function markMount(storage: LogicalStorage): void {
  if (!hasReferences(storage)) FOLDERS.write(storage, { links: [], ...FOLDERS.read(storage), hasReferences: true });
}

export function hasReferences(storage: LogicalStorage): boolean {
  return FOLDERS.read(storage)?.hasReferences === true;
}

/** Tells the client that deletes a secret what this means for other secrets. */
export function deletionWarnings({ storage, mount, others }: RequestContext, name: string): readonly string[] {
  if (others === undefined || !hasReferences(storage)) return [];
  const self = { mountUuid: mount.uuid, name };
  const count = directFollowers(others, self).filter((place) => idOf(place) !== idOf(self)).length;
  return count === 0 ? [] : [`Secrets that follow this one keep their last values: ${count}.`];
}

/** The same after a deletion or destruction of these versions, which matters only if the current one is among them. */
export function versionWarnings(context: RequestContext, name: string, changed: readonly number[]): readonly string[] {
  const warnings = deletionWarnings(context, name);
  return warnings.length > 0 && changed.includes(KvRows.of(context).metadata(name)?.currentVersion ?? 0)
    ? warnings
    : [];
}

function isCurrent(scope: StandingScope, place: Place, seen: Set<string>): boolean {
  const [home, reference] = [scope.mountWith(place.mountUuid), referenceAt(scope, place)];
  if (home === undefined || reference === undefined || seen.has(idOf(place))) return true;
  seen.add(idOf(place));
  const { lagging } = compare({ ...scope, ...home }, place.name, reference.keys);
  return lagging.size === 0 && placesOf(reference.keys).every((source) => isCurrent(scope, source, seen));
}
