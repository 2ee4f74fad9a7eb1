/**
 * Renames both ends of the references of a move. Nothing follows an old name afterwards. A reference keeps its owner, and the
 * client must be able to make it anew, since the writers of a source decide what its followers get.
 */
import { type Mounted, type MoveFinding, refused, type StandingScope } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { asOwner, type Move, type MoveStep } from "../belonging.ts";
import { KvRows } from "../kv-rows.ts";
import { mirrorOf } from "../links/link-rows.ts";
import { mandateIn } from "../ownership.ts";
import { checkChains } from "./chains.ts";
import { hasReferences, keysTaken, MAX_FOLLOWERS, markMount, reindex } from "./followers.ts";
import { FORMER, recordFormer } from "./former-followers.ts";
import { whyStopped } from "./reference-access.ts";
import {
  CHANGED,
  FOLLOWERS,
  type FollowerPlace,
  idOf,
  type Place,
  placesOf,
  REFERENCES,
  type Reference,
} from "./reference-rows.ts";
import { pathOf } from "./template.ts";

export interface Surveyed {
  /** The names in the folder that have followers, whether or not a secret has them. */
  readonly sources: readonly string[];
  /** The IDs of the rows about former followers of the secrets. */
  readonly former: readonly string[];
}

/** A reference that the move changes. */
interface Changed {
  readonly from: Place;
  readonly to: Place;
  readonly before: Reference;
  readonly after: Reference;
}

type Context = Move["context"];
/** The new places, by the IDs of the old ones. */
type Renamed = ReadonlyMap<string, { readonly from: Place; readonly to: Place }>;

export async function planReferences(move: Move, surveyed: Surveyed | undefined): Promise<MoveStep> {
  const { context } = move;
  if (!hasReferences(context.storage)) return { findings: [] };
  if (surveyed === undefined)
    return { findings: [finding("refused", "A batch cannot move the secrets of an engine with references.")] };
  const renamed = await renamedPlaces(move, surveyed);
  const { changes, findings } = await changedReferences(move, renamed);
  for (const change of changes) {
    await context.storage.pacer.step();
    if (!change.before.isEnded) findings.push(judge(context, change));
  }
  return {
    findings,
    async apply() {
      await rewrite(context, changes, renamed);
      for (const id of surveyed.former) {
        await context.storage.pacer.step();
        const row = FORMER.read(context.storage, id);
        const to = row && renamed.get(idOf({ mountUuid: context.mount.uuid, name: row.name }))?.to;
        if (row === undefined || to === undefined) continue;
        FORMER.delete(context.storage, id);
        markMount(move.target.storage);
        recordFormer(move.target.storage, { ...row, name: to.name });
      }
    },
  };
}

/** Returns the reason why the client could not make this reference. It names no path, since the client may not know them. */
export function whyDenied(context: Context, place: Place, reference: Reference): string | undefined {
  const [client, scope] = [asOwner(context.others), scopeAt(context, place)];
  const path = `${scope.mount.path}references/${place.name}`;
  const maySet = client.permission(path, "update") === "always" && client.permission(path, "sudo") === "always";
  if (maySet && whyStopped(scope, place.name, reference, client) === undefined) return undefined;
  return 'that needs "update" and "sudo" on references/ of the follower, and the rights to write it and to read its sources without an approval';
}

/** A folder also takes along the names in it that only references still use, such as that of a deleted source. */
async function renamedPlaces({ context, target, names, folders }: Move, surveyed: Surveyed): Promise<Renamed> {
  const { storage, mount } = context;
  const all = new Map(names);
  const former = surveyed.former.values().flatMap((id) => [FORMER.read(storage, id)?.name ?? []].flat());
  for (const listed of [surveyed.sources, former]) {
    for (const name of listed) {
      await storage.pacer.step();
      if (folders === undefined || all.has(name) || KvRows.of(context).metadata(name) !== undefined) continue;
      all.set(name, folders.target + name.slice(folders.source.length));
    }
  }
  return new Map(
    [...all].map(([name, key]) => {
      const from = { mountUuid: mount.uuid, name };
      return [idOf(from), { from, to: { mountUuid: target.mount.uuid, name: key } }];
    }),
  );
}

async function changedReferences({ context, target, names }: Move, renamed: Renamed) {
  const { storage, others } = context;
  const now = <T extends Place>(place: T): T => ({ ...place, ...renamed.get(idOf(place))?.to });
  const changes = new Map<string, Changed>();
  const findings: MoveFinding[] = [];
  const add = (from: Place): void => {
    const home = changes.has(idOf(from)) ? undefined : others.mountWith(from.mountUuid);
    const before = home && REFERENCES.read(home.storage, from.name);
    if (before === undefined) return;
    // The job of a reference that has ended finds it under its old name.
    const to = before.isEnded ? from : now(from);
    if (idOf(to) === idOf(from) && !placesOf(before.keys).some((source) => renamed.has(idOf(source)))) return;
    const keys = before.keys.map((each) => ({
      ...each,
      parts: each.parts.map((part) => (typeof part === "string" ? part : now(part))),
    }));
    changes.set(idOf(from), { from, to, before, after: { ...before, keys, checkMs: 0 } });
  };
  for (const { from, to } of renamed.values()) {
    const source = context.mount.path + from.name;
    const followers = FOLLOWERS.read(storage, from.name)?.places ?? [];
    for (const { mountUuid, name } of [from, ...followers]) {
      await storage.pacer.step();
      add({ mountUuid, name });
    }
    if (followers.some(({ mountUuid }) => context.mountTrash?.().hasMount(mountUuid)))
      findings.push(finding("refused", `An engine in the trash follows ${source}: restore or purge it first.`));
    if (followers.length > 0 && !names.has(from.name) && KvRows.of(target).metadata(to.name) !== undefined)
      findings.push(finding("refused", `The followers of the deleted ${source} would follow another secret.`));
  }
  return { changes: [...changes.values()], findings };
}

function judge(context: Context, { from, to, before, after }: Changed): MoveFinding {
  const { others } = context;
  const [old, next] = [scopeAt(context, from), scopeAt(context, to)];
  const isMoved = idOf(from) !== idOf(to);
  const isShown = isMoved || others.permission(`${old.mount.path}references/${from.name}`, "read") === "always";
  const follower = isShown ? pathOf(from, others.mountWith) : "a secret that this token may not see";
  const subject = `The reference of ${follower}`;
  const denial = whyDenied(context, to, after);
  if (denial !== undefined)
    return finding("denied", `${subject} cannot ${isMoved ? "move" : "follow the move"}: ${denial}.`);
  if (isMoved && mirrorOf(next.storage, to.name) !== undefined)
    return finding("refused", `${subject} cannot move into a folder that a link fills.`);
  const owner = mandateIn(context, before.delegation);
  const stopped = whyStopped(old, from.name, before, owner) === undefined && whyStopped(next, to.name, after, owner);
  if (stopped)
    return finding(
      "refused",
      `${subject} would stop, since its owner lacks the rights at the new path: grant them, or adopt it first.`,
    );
  const sources = placesOf(after.keys).map((source) => pathOf(source, others.mountWith));
  return finding("moves", `${subject} ${isMoved ? "moves along" : "changes"}, and follows ${sources.join(", ")}.`);
}

async function rewrite(context: Context, changes: readonly Changed[], renamed: Renamed): Promise<void> {
  const { pacer } = context.storage;
  const moved = changes.filter(({ from, to }) => idOf(from) !== idOf(to));
  for (const { from, to } of moved) {
    await pacer.step();
    REFERENCES.delete(context.storage, from.name);
    const scope = scopeAt(context, to);
    // A secret that had the new name may have left a reference for its job to remove.
    const ended = REFERENCES.read(scope.storage, to.name);
    if (ended !== undefined) await reindex(scope, to, { before: ended.keys, after: [] });
  }
  const awaited = new Set<string>();
  for (const { to } of renamed.values()) {
    await pacer.step();
    if (FOLLOWERS.read(scopeAt(context, to).storage, to.name) !== undefined) awaited.add(idOf(to));
  }
  for (const { to, after } of changes) {
    await pacer.step();
    const { storage } = scopeAt(context, to);
    markMount(storage);
    REFERENCES.write(storage, to.name, after);
  }
  await renameFollowers(context, moved, renamed);
  for (const { from, to, after } of moved) {
    const follower = { ...from, mountPath: context.mount.path };
    for (const source of placesOf(after.keys)) {
      await pacer.step();
      const storage = context.others.mountWith(source.mountUuid)?.storage;
      const keys = [...keysTaken(after.keys, source)];
      if (storage) recordFormer(storage, { name: source.name, follower, keys, endedMs: Math.floor(context.nowMs) });
    }
    // Followers that have waited for the new name lengthen its chains.
    if (awaited.has(idOf(to))) await checkChains(scopeAt(context, to), to.name, after.keys);
  }
}

/** Writes each list of followers once, however many of them move. */
async function renameFollowers(context: Context, moved: readonly Changed[], renamed: Renamed): Promise<void> {
  const { storage, others } = context;
  const newPlaces = new Map(
    moved.map(({ from, to }) => [idOf(from), { ...to, mountPath: scopeAt(context, to).mount.path }]),
  );
  const sources = new Map(renamed);
  for (const source of moved.flatMap(({ before }) => placesOf(before.keys)))
    if (!sources.has(idOf(source))) sources.set(idOf(source), { from: source, to: source });
  const lists = new Map<string, { readonly to: Place; readonly places: FollowerPlace[] }>();
  for (const { from, to } of sources.values()) {
    await storage.pacer.step();
    const home = others.mountWith(from.mountUuid)?.storage;
    const places = home && FOLLOWERS.read(home, from.name)?.places;
    if (home === undefined || places === undefined) continue;
    FOLLOWERS.delete(home, from.name);
    // The followers of a moved source look at it by their own jobs.
    if (idOf(from) !== idOf(to)) CHANGED.delete(home, from.name);
    lists
      .getOrInsert(idOf(to), { to, places: [] })
      .places.push(...places.map((each) => newPlaces.get(idOf(each)) ?? each));
  }
  for (const { to, places } of lists.values()) {
    await storage.pacer.step(places.length);
    const home = scopeAt(context, to).storage;
    const all = new Map(
      [...(FOLLOWERS.read(home, to.name)?.places ?? []), ...places].map((each) => [idOf(each), each]),
    );
    if (all.size > MAX_FOLLOWERS)
      throw refused(`${pathOf(to, others.mountWith)} would have more than ${MAX_FOLLOWERS} followers`);
    markMount(home);
    FOLLOWERS.write(home, to.name, { places: [...all.values()] });
  }
}

function scopeAt({ others: { mountWith }, nowMs }: Context, { mountUuid }: Place): StandingScope {
  const home: Mounted = present(mountWith(mountUuid), "the mount of a reference that is read is enabled");
  return { ...home, mountWith, nowMs };
}

function finding(outcome: MoveFinding["outcome"], text: string): MoveFinding {
  return { kind: "reference", outcome, text };
}
