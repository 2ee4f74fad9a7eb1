/** The objects of the destination that neither its server, nor `setup`, nor an import has made. */
import type { Plan } from "../copy-secrets.ts";
import { Failures } from "../failures.ts";
import { kvPath } from "../items.ts";
import { ServerSource } from "../server-source.ts";
import type { Copier } from "./copier.ts";
import type { Gap } from "./gaps.ts";
import type { ImportRun } from "./import-run.ts";
import { mountItemPath, mountPathOf } from "./inventory.ts";
import type { Item } from "./kind.ts";
import { Provenance } from "./provenance.ts";
import type { ImportRecord } from "./record.ts";
import { secretKey } from "./recorded-target.ts";
import { command } from "./settings.ts";
import { NAMESPACES } from "./system-kinds.ts";

/** The mount that `setup` makes, and a development server. */
const FIRST_MOUNT = "sys/mounts/secret";

/** The end of the name of each gap that `madeHere` returns. */
export const MADE_HERE = "/made-here";

/** Returns the path of one of the destination's own objects or secrets, if it has any. Call it before the first copy of a move. */
export async function findOwn(run: ImportRun): Promise<string | undefined> {
  const [object] = ownObjects(run);
  if (object !== undefined) return object.path + nameBehindId(object);
  const first = run.to.kvMounts.find((mount) => mountItemPath(mount) === FIRST_MOUNT);
  const names = first && (await new ServerSource(run.target).names(first, new Failures()));
  return names?.map((name) => `${first?.path}${name}`).find((path) => run.record.get(secretKey(path)) === undefined);
}

/** What the destination had before the writes of an import, which also deletes and forgets. */
export interface Before {
  readonly objects: readonly Item[];
  readonly record: ImportRecord;
}

export function beforeImport(run: ImportRun): Before {
  return { objects: ownObjects(run), record: run.record.draft() };
}

/** Returns a gap for each object and secret that was made in the rehearsal. One gap stands for a mount with its contents. */
export async function madeHere(
  run: ImportRun,
  { copier, secrets, before }: { readonly copier: Copier; readonly secrets: Plan; readonly before: Before },
): Promise<readonly Gap[]> {
  const { from, to, record } = run;
  if (record.rehearsal === undefined) return [];
  const paired = new Set([...from.items.values()].map((item) => copier.found(item)?.path));
  const objects = before.objects.filter(({ path, selected }) => selected && to.items.has(path) && !paired.has(path));
  const folders = objects.filter(({ kind }) => kind.stage === "mount" || kind === NAMESPACES).map(mountPathOf);
  const isInFolder = (path: string): boolean => folders.some((folder) => path.startsWith(folder));
  const gaps = objects.filter(({ path }) => !isInFolder(path)).map(gapOfObject);
  for (const mount of to.kvMounts.filter(({ path }) => !isInFolder(path))) {
    const planned = secrets.mounts.find((each) => each.mount.path === mount.path);
    const atSource = new Set(planned?.names);
    const isOnlyHere = mountItemPath(mount) === FIRST_MOUNT && !from.items.has(FIRST_MOUNT);
    const names =
      planned?.existing ?? (isOnlyHere ? await new ServerSource(run.target).names(mount, new Failures()) : []);
    for (const name of names) {
      if (!atSource.has(name) && before.record.get(secretKey(mount.path + name)) === undefined)
        gaps.push(gapOf(mount.path + name, "secret", command("delete", kvPath(mount, "metadata", name))));
    }
  }
  return gaps;
}

/** Leaves out what belongs to running the cluster, such as its audit devices, and the settings that each mount has by itself. */
function ownObjects(run: ImportRun): readonly Item[] {
  const { to, record, administrators } = run;
  const [provenance, imported] = [new Provenance(run), record.sourcePaths()];
  const ofSetup = new Set([FIRST_MOUNT, ...administrators.logins.map(({ mount }) => mount.path)]);
  return [...to.items.values()].filter(
    (item) =>
      !imported.has(item.path) &&
      record.get(`${item.path}?carried`) === undefined &&
      item.name !== "" &&
      !ofSetup.has(item.path) &&
      !item.kind.clusterWide &&
      !administrators.owns(item) &&
      (item.kind.stage === "mount" ? item.body["type"] !== "token" : !provenance.isUntouched(item)),
  );
}

function gapOfObject(item: Item): Gap {
  const { kind } = item;
  const path = kind.deletionPath?.(item) ?? item.path;
  const remedy = kind.deletionCommand?.(item) ?? command("delete", path);
  return gapOf(kind.stage === "mount" ? mountPathOf(item).slice(0, -1) : path, kind.what + nameBehindId(item), remedy);
}

/** An ID tells an operator nothing about its object. */
function nameBehindId({ kind, body: { name } }: Item): string {
  return kind.byId !== undefined && typeof name === "string" ? `, ${JSON.stringify(name)}` : "";
}

function gapOf(path: string, what: string, remedy: string): Gap {
  const reason = `Made in the rehearsal (${what}). Dismiss it to keep it, or import again after: ${remedy}`;
  return { path: path + MADE_HERE, reason };
}
