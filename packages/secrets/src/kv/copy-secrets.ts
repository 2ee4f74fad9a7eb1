/** Copies secrets with their versions and settings to paths that are free, in one transaction. */
import {
  LogicalError,
  type MountInfo,
  type MoveEnd,
  type OtherPaths,
  type RequestContext,
  refused,
  type SecretChange,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { LIMITS } from "@strongroom/storage";
import { copyExposure } from "../common/exposures.ts";
import { changeOf } from "./changes.ts";
import { type Route, requireEndpoint, requireSource, type TransferKind, takesDeleted } from "./copy-access.ts";
import { isDeleted } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { deletionWarnings, hasReferences } from "./references/followers.ts";
import { referenceOf } from "./references/reference-rows.ts";
import { ROTATIONS } from "./rotation-row.ts";
import { limitWarnings, requireCreate, type StoredVersion, storeVersions } from "./store-versions.ts";

/** Leaves room for the other rows of the request. */
const ROWS_MAX = LIMITS.mutations - 96;
const BYTES_MAX = LIMITS.commandBytes - 256 * 1024;
/** At most what a row takes besides its path and value, and what each segment adds to its key and guard. */
const ROW_BYTES = 256;
const SEGMENT_BYTES = 32;

export interface Transfer {
  readonly kind: TransferKind;
  /** Names below the source's mount, and the names that the copies get below the destination's. */
  readonly names: ReadonlyMap<string, string>;
  /** The two folders below their mounts, if the client named folders and not the secrets. */
  readonly folders?: { readonly source: string; readonly target: string };
  /** Path with its mount, without the names. */
  readonly destination: string;
  /** Leaves out names that are taken instead of refusing the request. */
  readonly skipExisting: boolean;
  readonly leavesShares: boolean;
}

export interface Transferred {
  readonly counts: { readonly secrets: number; readonly versions: number; readonly skipped: number };
  /** Sentences on the versions that did not arrive as they were. */
  readonly warnings: readonly string[];
}

/** Copies or moves secrets. Throws `LogicalError` if one of them is refused. */
export async function copySecrets(context: RequestContext, transfer: Transfer): Promise<Transferred> {
  const { kind, folders } = transfer;
  const { nowMs } = context;
  const others = present(context.others, "a request copies secrets");
  const target = versionedMountAt(others, transfer.destination);
  const [from, to] = [KvRows.of(context), KvRows.of(target)];
  const moveShares = await plannedShares(context, transfer, target);
  const start = startsOf(transfer);
  const size = new CommandSize(kind);
  const counts = { secrets: 0, versions: 0, skipped: 0 };
  const changed = { dropped: 0, shortened: 0, withheld: 0, rotations: 0, references: 0 };
  const written: SecretChange[] = [];
  const removed: SecretChange[] = [];
  const transferred: string[] = [];
  for (const [name, key] of transfer.names) {
    await context.storage.pacer.step();
    const shownAs = folders === undefined ? key : `${folders.target}*`;
    const route: Route = {
      kind,
      source: { mount: context.mount.path, name, shownAs: folders === undefined ? name : `${folders.source}*` },
      target: { mount: target.mount.path, name: key, shownAs },
    };
    const metadata = from.metadata(name);
    if (folders !== undefined) requireEndpoint(others, route);
    // Checked here too, so that a token without it does not learn which names exist.
    requireCreate(others, target, { key, shownAs });
    requireSource(others, route, metadata?.currentVersion !== 0);
    // Deleted since the folder was listed.
    if (metadata === undefined) continue;
    if (to.metadata(key) !== undefined) {
      counts.skipped++;
      if (transfer.skipExisting) continue;
      const taken =
        folders === undefined ? target.mount.path + key : `a secret in ${target.mount.path}${folders.target}`;
      throw refused(`${taken} exists already`);
    }
    others.recordRead(`${context.mount.path}data/${name}`);
    const numbers = numbersWithData(metadata);
    const deleted = numbers.filter((number) => isDeleted(recordOf(metadata, number), nowMs));
    const withheld = new Set(deleted.length === 0 || takesDeleted(others, route) ? [] : deleted);
    size.add(target.mount.path + key, metadata.customMetadata.length);
    const versions = metadata.versions.versions().map((number): StoredVersion => {
      const record = recordOf(metadata, number);
      if (record.destroyed || withheld.has(number)) return { record: { ...record, destroyed: true }, json: undefined };
      const json = from.data(name, number);
      size.add(target.mount.path + key, json.length);
      return { record, json };
    });
    const history = { kind: "history", key, metadata, versions, shownAs, how: kind } as const;
    const stored = present(storeVersions(context, target, history), "the name of a copy is free");
    written.push(changeOf({ name: key, operation: "data-write", before: undefined, after: stored.metadata }, nowMs));
    size.addWithJob(key, copyExposure({ storage: context.storage, name }, target.storage, key));
    if (kind === "move") {
      const rotation = ROTATIONS.read(context.storage, name);
      if (rotation?.pending !== undefined) throw refused("a secret is being rotated: complete that rotation first");
      if (rotation !== undefined) {
        changed.rotations++;
        // The row of the rotation, and those of its job.
        for (const _pair of [1, 2]) size.add(name, 0);
      }
      const follows = hasReferences(context.storage) && referenceOf(context.storage, name) !== undefined;
      if (follows || (await deletionWarnings(context, name)).length > 0) changed.references++;
      for (const number of numbers) from.deleteData(name, number);
      from.deleteMetadata(name);
      removed.push(changeOf({ name, operation: "metadata-delete", before: metadata, after: undefined }, nowMs));
    }
    transferred.push(name.slice(start.source.length));
    size.addName(name);
    counts.secrets++;
    counts.versions += numbers.length - withheld.size - stored.dropped;
    changed.dropped += stored.dropped;
    changed.shortened += stored.shortened;
    changed.withheld += withheld.size;
  }
  if (transferred.length > 0) {
    const ends = { from: endOf(context.mount, start.source), to: endOf(target.mount, start.target) };
    others.recordMove?.({ kind, ...ends, names: transferred }, nowMs);
  }
  target.storage.announce?.(written, nowMs);
  context.storage.announce?.(removed, nowMs);
  const warnings = limitWarnings(changed);
  if (changed.withheld > 0) {
    warnings.push(
      `Deleted versions were copied as destroyed, because this token may not undelete them: ${changed.withheld}.`,
    );
  }
  if (changed.rotations > 0)
    warnings.push(`Rotations and due dates do not move; set them again: ${changed.rotations}.`);
  if (changed.references > 0)
    warnings.push(`References do not move; set them again. Moved sources and followers: ${changed.references}.`);
  return { counts, warnings: [...warnings, ...(await moveShares(counts.secrets))] };
}

/** Returns the function that takes the shares of a folder along and warns of what the secrets are open to, once they have arrived. */
async function plannedShares(
  { others, mount }: RequestContext,
  transfer: Transfer,
  target: ReturnType<typeof versionedMountAt>,
): Promise<(moved: number) => Promise<readonly string[]>> {
  if (transfer.leavesShares) return async () => [];
  const { source: from, target: to } = startsOf(transfer);
  const finish = await others?.planShareMove?.({
    from: { mountUuid: mount.uuid, folder: from },
    to: { mountUuid: target.mount.uuid, folder: to },
    isCopy: transfer.kind === "copy",
    isOccupied: () => isOccupied(target, to),
  });
  return async (moved) => (moved > 0 && finish ? await finish() : []);
}

/** Returns the two folders, or the two names of a single secret. */
function startsOf({ folders, names }: Transfer): NonNullable<Transfer["folders"]> {
  if (folders !== undefined) return folders;
  const [source, target] = present([...names][0], "one secret moves");
  return { source, target };
}

function endOf(mount: MountInfo, name: string): MoveEnd {
  return { mountPath: mount.path, mountUuid: mount.uuid, path: `data/${name}` };
}

export async function isOccupied(mount: Pick<RequestContext, "storage" | "mount">, folder: string): Promise<boolean> {
  return (await KvRows.of(mount).list(folder, { limit: 1 })).length > 0;
}

function numbersWithData(metadata: KeyMetadata): number[] {
  return metadata.versions.versions().filter((number) => !recordOf(metadata, number).destroyed);
}

function recordOf({ versions }: KeyMetadata, number: number): StoredVersion["record"] {
  return present(versions.get(number), "a listed version is in its table");
}

/** Refuses early what no command can hold. */
class CommandSize {
  /** Rows that are changed for each one that is written: a move also deletes the original. */
  readonly #count: number;
  #rows = 0;
  #bytes = 0;

  constructor(kind: TransferKind) {
    this.#count = kind === "move" ? 2 : 1;
  }

  /** Counts a row, if it has any bytes, and the rows of its job. */
  addWithJob(path: string, valueBytes: number): void {
    if (valueBytes > 0) for (const bytes of [valueBytes, 0, 0, 0]) this.add(path, bytes);
  }

  /** Counts a name in the record of the move, which is stored under both ends. */
  addName(name: string): void {
    this.#bytes += 2 * Buffer.byteLength(JSON.stringify(name));
  }

  add(path: string, valueBytes: number): void {
    const count = this.#count;
    this.#rows += count;
    this.#bytes += valueBytes + count * (ROW_BYTES + path.split("/").length * SEGMENT_BYTES + path.length * 3);
    if (this.#rows <= ROWS_MAX && this.#bytes <= BYTES_MAX) return;
    throw new LogicalError(
      "value_too_large",
      "the secrets are too many or too large for one request; copy fewer at a time",
      { fromState: true },
    );
  }
}

/** Returns the versioned KV mount that serves a path. Throws `LogicalError` if there is none. */
export function versionedMountAt(others: OtherPaths, path: string): NonNullable<ReturnType<OtherPaths["mountAt"]>> {
  const found = others.mountAt(path);
  requireVersioned(found?.mount, path);
  return present(found, "a mount was found");
}

/** Returns the mount that serves `path`. Throws `LogicalError` unless it keeps versions. */
export function requireVersioned(mount: MountInfo | undefined, path: string): MountInfo {
  if (mount !== undefined && isVersioned(mount)) return mount;
  throw refused(`there is no KV engine with versions at "${path}"`);
}

export function isVersioned({ type, options }: MountInfo): boolean {
  return type === "kv" && options.get("version") === "2";
}
