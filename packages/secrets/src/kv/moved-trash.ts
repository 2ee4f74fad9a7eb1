/** The secrets of a folder that lie in the trash move with it. Otherwise the next owner of the old name could restore them. */
import type { DeletedRows, LogicalStorage, MountTrash, MovedEntry, MoveFinding } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Move, MoveStep, Renaming } from "./belonging.ts";
import { BELONGINGS } from "./belongings.ts";
import { nextGeneration, releaseGeneration, reserveGeneration, takeDestroyed, versionPath } from "./generations.ts";
import { encodeKeyMetadata } from "./key-metadata.ts";
import { KvRows, storedMetadata, versionRow } from "./kv-rows.ts";
import { checkKey } from "./secret-key.ts";

export interface TrashedSecret {
  readonly id: string;
  readonly name: string;
}

const METADATA = "metadata/";

/** Lists the entries that may be those of secrets in the folder. One from before the mount had versions has only the name as its path. */
export async function trashedBelow(trash: MountTrash, folder: string): Promise<readonly TrashedSecret[]> {
  return (await trash.list()).flatMap(({ id, path }) => {
    const names = path.startsWith(METADATA) ? [path.slice(METADATA.length), path] : [path];
    return names.filter((name) => name.startsWith(folder)).map((name) => ({ id, name }));
  });
}

/** `requireAccess` throws unless the client could move a secret with deleted versions between these names. */
export async function planTrashMove(
  move: Move,
  listed: readonly TrashedSecret[],
  requireAccess: (names: Renaming) => void,
): Promise<MoveStep> {
  const { context, folders } = move;
  const trash = context.mountTrash?.();
  if (folders === undefined || trash === undefined) return { findings: [] };
  const moving: (Renaming & { readonly id: string; readonly deleted: DeletedRows })[] = [];
  const findings: MoveFinding[] = [];
  for (const { id, name } of listed) {
    await context.storage.pacer.step();
    const deleted = trash.open(id);
    if (!deleted?.paths.some((path) => path === METADATA + name || path === `plain/${name}`)) continue;
    if (moving.at(-1)?.id === id) continue;
    const names = { name, key: checkKey(folders.target + name.slice(folders.source.length)) };
    requireAccess(names);
    moving.push({ ...names, id, deleted });
    const obstacle = BELONGINGS.values()
      .map(({ inTrash }) =>
        inTrash && deleted.holds(inTrash.path(name)) ? inTrash.obstacle?.(move, deleted, names) : undefined,
      )
      .find((each) => each !== undefined);
    const subject = `${context.mount.path}${name} in the trash`;
    findings.push(
      obstacle === undefined
        ? { kind: "trash", outcome: "moves", text: `${subject} moves along, and can be restored at the new path.` }
        : {
            kind: "trash",
            outcome: "denied",
            text: `${subject} cannot move with its rotation or reference: ${obstacle}.`,
          },
    );
  }
  return {
    findings,
    async apply() {
      for (const { id, deleted, ...names } of moving) trash.move(id, await moveVersions(move, deleted, names));
    },
  };
}

/** Returns the entry for the new name. The versions get a generation that no other secret of that name has. */
async function moveVersions(
  { context, target }: Move,
  deleted: DeletedRows,
  { name, key }: Renaming,
): Promise<MovedEntry> {
  const { storage } = context;
  const isVersioned = deleted.paths.includes(METADATA + name);
  // The mount's own metadata and plain row of this name are those of another secret.
  const isOwn = (path: string): boolean => (path.startsWith("versions/") ? isVersioned : deleted.holds(path));
  const own = KvRows.reader({
    get: (path) => (isOwn(path) ? deleted.get(path) : undefined),
    decoded: (path, decode) => (isOwn(path) ? deleted.decoded(path, decode) : undefined),
  });
  const metadata = present(own.metadata(name), "a deleted secret has metadata or a plain row");
  const destroyed = new Set(isVersioned ? takeDestroyed(storage, name, metadata.generation) : []);
  const generation = freeGeneration(target.storage, key);
  let { versions } = metadata;
  for (const number of metadata.versions.versions()) {
    await storage.pacer.step();
    const record = present(versions.get(number), "a listed version is in its table");
    if (record.destroyed) continue;
    if (destroyed.has(number)) versions = versions.with(new Map([[number, { ...record, destroyed: true }]]));
    else target.storage.put(versionPath(key, generation, number), versionRow(own.data(name, number)));
    if (isVersioned) storage.delete(versionPath(name, metadata.generation, number));
  }
  if (isVersioned) releaseGeneration(storage, name);
  const moved = { ...metadata, versions, generation };
  reserveGeneration(target.storage, key, moved);
  const rows = new Map([[METADATA + key, { value: encodeKeyMetadata(moved), isRemoved: true }]]);
  for (const { inTrash } of BELONGINGS) {
    const value = inTrash && deleted.holds(inTrash.path(name)) ? deleted.get(inTrash.path(name)) : undefined;
    if (inTrash && value) rows.set(inTrash.path(key), { value, isRemoved: inTrash.isRemoved });
  }
  return {
    mountUuid: target.mount.uuid,
    pattern: `${METADATA}*path`,
    captures: { path: key },
    path: METADATA + key,
    rows,
  };
}

function freeGeneration(storage: LogicalStorage, key: string): number {
  return Math.max(nextGeneration(storage, key), (storedMetadata(storage, key)?.generation ?? -1) + 1);
}
