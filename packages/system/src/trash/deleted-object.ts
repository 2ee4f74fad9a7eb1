/** An entry of the trash together with the mount and the route that it came from, and the right to restore it. */
import {
  aclPathOf,
  type CoreServices,
  engineTarget,
  type SystemBackend,
  type Target,
  type TrashKind,
  targetOf,
} from "@strongroom/core/endpoint";
import type { Mount } from "@strongroom/core/mounts";
import { newestFirst, type TrashEntry } from "@strongroom/core/trash";
import { type Change, LogicalError, type Operation, type TrashRule, trashRuleOf } from "@strongroom/logical";
import type { AclQuery } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";

export interface TrashScope {
  readonly services: Pick<CoreServices, "mounts" | "trash">;
  readonly systems: readonly SystemBackend[];
  readonly tx: Transaction;
}

interface Located {
  readonly entry: TrashEntry;
  /** The mount's present path. */
  readonly mountPath: string;
  /** The path that was deleted, below that one. */
  readonly path: string;
}

interface OfEngine extends Located {
  readonly owner: "engine";
  readonly mount: Mount;
  /** The mount lies in the trash too. */
  readonly isMountTrashed: boolean;
  readonly rule: TrashRule;
}

interface OfSystem extends Located {
  readonly owner: "system";
  readonly kind: TrashKind;
}

export type DeletedObject = OfEngine | OfSystem;

/** A request that creates an object. */
export type Creation = AclQuery & { readonly operation: Operation };

/** Returns undefined if the entry's mount has been erased, and the object with it. */
export function deletedObject({ services, systems, tx }: TrashScope, entry: TrashEntry): DeletedObject | undefined {
  const { mountUuid, pattern } = entry;
  const at = (mountPath: string): Located => ({ entry, mountPath, path: mountPath + entry.paths[0] });
  const system = systems.find(({ mount }) => mount.uuid === mountUuid);
  if (system !== undefined) {
    const route = system.backend.paths.find((each) => each.pattern === pattern);
    const kind = route && system.declaration(route).trash;
    return kind && { ...at(system.mount.path), owner: "system", kind };
  }
  const all = services.mounts.all(tx, "read");
  const enabled = all.enabled(mountUuid);
  const mount = enabled ?? all.trashed(mountUuid);
  const route = mount?.backend.paths.find((each) => each.pattern === pattern);
  const rule = route && trashRuleOf(route, "delete");
  return mount && rule && { ...at(mount.entry.path), owner: "engine", mount, isMountTrashed: !enabled, rule };
}

/** Returns the objects that were deleted at a path, newest first. With `id` it returns at most that one. */
export function deletedAt(
  scope: TrashScope,
  path: string,
  { id, nowMs }: { id?: string; nowMs: number },
): DeletedObject[] {
  const { trash } = scope.services;
  const places = placesOf(scope, path);
  const isThere = ({ mountUuid, paths, untilMs }: TrashEntry): boolean =>
    nowMs < untilMs && places.some((place) => place.mountUuid === mountUuid && paths.includes(place.path));
  const entries = id
    ? [trash.get(scope.tx, id) ?? []].flat().filter(isThere)
    : places.flatMap((place) => trash.at(scope.tx, place, nowMs));
  return entries.sort(newestFirst).flatMap((entry) => deletedObject(scope, entry) ?? []);
}

/** Returns the IDs of the entries that a request may mean. An approval of it stands for these, and not for a later deletion. */
export function candidateIds(scope: TrashScope, path: string, id: string): readonly string[] {
  // An entry whose time is over counts until its job has run.
  return deletedAt(scope, path, { id, nowMs: 0 }).map(({ entry }) => entry.id);
}

/** Returns the requests that create such an object. A client that may send one of them may restore it. */
export function creationsOf(scope: TrashScope, object: DeletedObject): readonly Creation[] {
  const { services, tx } = scope;
  const { entry, mountPath } = object;
  const declared = object.owner === "engine" ? object.rule.createdAt?.(entry.captures) : undefined;
  return (declared ?? entry.createdAt).map((below) => {
    const path = mountPath + below;
    const target = object.owner === "engine" ? targetIn(object.mount, path) : targetAt(scope, path);
    const operation = target?.match?.route.operations.create === undefined ? "update" : "create";
    return { ...aclPathOf(target, path, (mount) => services.mounts.storage(tx, mount)), operation };
  });
}

/** Returns the secrets that change if an object returns or is erased. One that names none, such as a link, may change any. */
export function changesOf(object: DeletedObject): readonly Change[] {
  if (object.owner !== "engine" || object.isMountTrashed) return [];
  return [{ name: object.mountPath + (object.entry.captures["path"] ?? "") }];
}

/** A path names an object of the mount that is there now, and of those that were there before they went to the trash. */
function placesOf(scope: TrashScope, path: string): readonly { readonly mountUuid: string; readonly path: string }[] {
  const { mounts } = scope.services;
  const former = mounts.table(scope.tx, "read").state.trashed.filter((entry) => path.startsWith(entry.path));
  const targets = former.map(({ uuid }) => targetIn(mounts.all(scope.tx, "read").trashed(uuid), path));
  return [targetAt(scope, path), ...targets]
    .filter((target) => target !== undefined)
    .map(({ mount, path: canonical }) => ({ mountUuid: mount.uuid, path: canonical.slice(mount.path.length) }));
}

function targetAt({ services, systems, tx }: TrashScope, path: string): Target | undefined {
  return targetOf(systems, services.mounts.table(tx, "read"), path);
}

/** Undefined for a path that the engine would refuse. */
function targetIn(mount: Mount | undefined, path: string): Target | undefined {
  try {
    return mount && engineTarget(mount, path);
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}
