/** The secrets of a folder that lie in the trash move with it. Otherwise the next owner of the old name could restore them. */
import type { DeletedRows, LogicalStorage, MountTrash, MovedEntry, MoveFinding } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Move, MoveStep, Renaming } from "./belonging.ts";
import { BELONGINGS } from "./belongings.ts";
import { type CommandSize, keptVersions, movesAlone } from "./command-size.ts";
import { nextGeneration, releaseGeneration, reserveGeneration, takeDestroyed, versionPath } from "./generations.ts";
import { encodeKeyMetadata } from "./key-metadata.ts";
import { KvRows, storedMetadata, versionRow } from "./kv-rows.ts";
import { checkKey } from "./secret-key.ts";

export interface TrashedSecret {
  readonly id: string;
  readonly name: string;
}

interface TrashMove {
  readonly listed: readonly TrashedSecret[];
  /** That of the request so far. The entries are added to it. */
  readonly size: CommandSize;
  /** Leaves the entries that do not fit to further requests. */
  readonly isInSteps: boolean;
  /** Throws unless the client could move a secret with deleted versions between these names. */
  readonly requireAccess: (names: Renaming) => void;
}

const METADATA = "metadata/";
/** The sizes of an entry's own row, and of those that index it and number its generation. */
const ENTRY_ROWS = [1024, 0, 0];

/** Lists the entries that may be those of secrets in the folder. One from before the mount had versions has only the name as its path. */
export async function trashedBelow(trash: MountTrash, folder: string): Promise<readonly TrashedSecret[]> {
  return (await trash.list()).flatMap(({ id, path }) => {
    const names = path.startsWith(METADATA) ? [path.slice(METADATA.length), path] : [path];
    return names.filter((name) => name.startsWith(folder)).map((name) => ({ id, name }));
  });
}

/** `isIncomplete` is true if entries are left for a further request. */
export async function planTrashMove(
  move: Move,
  { listed, size, isInSteps, requireAccess }: TrashMove,
): Promise<MoveStep & { readonly isIncomplete: boolean }> {
  const { context, folders } = move;
  const trash = context.mountTrash?.();
  if (folders === undefined || trash === undefined) return { findings: [], isIncomplete: false };
  const moving: (Renaming & { readonly id: string; readonly deleted: DeletedRows })[] = [];
  const findings: MoveFinding[] = [];
  let isIncomplete = false;
  for (const { id, name } of listed) {
    await context.storage.pacer.step();
    const deleted = trash.open(id);
    if (!deleted?.paths.some((path) => path === METADATA + name || path === `plain/${name}`)) continue;
    if (moving.at(-1)?.id === id) continue;
    const names = { name, key: checkKey(folders.target + name.slice(folders.source.length)) };
    const [path, rows] = [move.target.mount.path + names.key, await rowSizes(move, deleted, name)];
    const isMovable = movesAlone(path, rows);
    isIncomplete = isInSteps && isMovable && !size.hasRoomFor(path, rows);
    if (isIncomplete) break;
    requireAccess(names);
    for (const bytes of rows) size.add(path, bytes);
    size.addName(name);
    moving.push({ ...names, id, deleted });
    const obstacle = BELONGINGS.values()
      .map(({ inTrash }) =>
        inTrash && deleted.holds(inTrash.path(name)) ? inTrash.obstacle?.(move, deleted, names) : undefined,
      )
      .find((each) => each !== undefined);
    const subject = `${context.mount.path}${name} in the trash`;
    if (!isMovable) {
      const text = `${subject} is too large for one request: purge it, or restore it and destroy some versions.`;
      findings.push({ kind: "size", outcome: "refused", text });
      continue;
    }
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
    isIncomplete,
    async apply() {
      for (const { id, deleted, ...names } of moving) trash.move(id, await moveVersions(move, deleted, names));
    },
  };
}

/** Returns the sizes of the values that the move of an entry writes. */
async function rowSizes({ context }: Move, deleted: DeletedRows, name: string): Promise<readonly number[]> {
  const { own, metadata, isVersioned } = secretOf(deleted, name);
  const along = BELONGINGS.flatMap(({ inTrash }) => (inTrash && deleted.holds(inTrash.path(name)) ? inTrash : []));
  const contentBytes = along.reduce((sum, each) => sum + (deleted.get(each.path(name))?.length ?? 0), 0);
  const sizes = [...ENTRY_ROWS, encodeKeyMetadata(metadata).length + contentBytes];
  for (const number of keptVersions(metadata)) {
    // A version may have been destroyed since the deletion.
    const row = isVersioned ? deleted.get(versionPath(name, metadata.generation, number)) : own.data(name, number);
    sizes.push(row?.length ?? 0);
    await context.storage.pacer.step();
  }
  return sizes;
}

function secretOf(deleted: DeletedRows, name: string) {
  const isVersioned = deleted.paths.includes(METADATA + name);
  // The mount's own metadata and plain row of this name are those of another secret.
  const isOwn = (path: string): boolean => (path.startsWith("versions/") ? isVersioned : deleted.holds(path));
  const own = KvRows.reader({
    get: (path) => (isOwn(path) ? deleted.get(path) : undefined),
    decoded: (path, decode) => (isOwn(path) ? deleted.decoded(path, decode) : undefined),
  });
  const metadata = present(own.metadata(name), "a deleted secret has metadata or a plain row");
  return { own, metadata, isVersioned };
}

/** Returns the entry for the new name. The versions get a generation that no other secret of that name has. */
async function moveVersions(
  { context, target }: Move,
  deleted: DeletedRows,
  { name, key }: Renaming,
): Promise<MovedEntry> {
  const { storage } = context;
  const { own, metadata, isVersioned } = secretOf(deleted, name);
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
