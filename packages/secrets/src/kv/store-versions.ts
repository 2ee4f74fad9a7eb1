/**
 * Stores versions of a secret. Every endpoint that adds a version does so here, so that none can skip the token's policies
 * or the mount's limits.
 */
import type { Mounted, OtherPaths, RequestContext } from "@strongroom/logical";
import { requireCapability } from "./capabilities.ts";
import { type KeyMetadata, NO_DELETIONS } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import type { Ties } from "./references/reference-rows.ts";
import { deletionTimeMs, historyKept, versionsKept } from "./retention.ts";
import { type Author, authorOf, NO_AUTHORS, type WriteOperation, withAuthors } from "./version-authors.ts";
import { type ForeignDeletion, withForeignDeletions } from "./version-deletions.ts";
import { type VersionMetadata, VersionTable } from "./version-table.ts";

type Writer = Pick<RequestContext, "others" | "nowMs" | "client">;

export interface StoredVersion {
  readonly record: VersionMetadata;
  /** The client's own bytes; undefined for a destroyed version. */
  readonly json: Uint8Array | undefined;
  /** The author that another server has recorded, or null if it knows none. The default is the client of the request. */
  readonly createdBy?: Author | null | undefined;
  readonly deletedBy?: Author | null | undefined;
}

/** An addition to a secret, for which the policies have been checked. */
interface Addition {
  readonly key: string;
  /** The metadata before the write. */
  readonly metadata: KeyMetadata;
  readonly how: WriteOperation;
}

/** A write to `data/<key>`, or a rotation. */
type NextVersion = Addition & { readonly kind: "next"; readonly json: Uint8Array };

/** A new secret with its settings and earlier versions, written through another endpoint. */
interface History {
  readonly kind: "history";
  readonly key: string;
  /** The secret's settings and times. Its `currentVersion` is the number of the last of `versions`. */
  readonly metadata: KeyMetadata;
  readonly versions: readonly StoredVersion[];
  /** A move keeps all versions, and the authors that `metadata` names. */
  readonly how: WriteOperation | "move";
  /** Stands for `key` in errors, if the client did not send that name. */
  readonly shownAs?: string | undefined;
}

/** The versions that another server has added to a restored secret. */
type LaterVersions = Addition & { readonly kind: "later"; readonly versions: readonly StoredVersion[] };

export interface Stored {
  readonly metadata: KeyMetadata;
  /** The number of given versions with data that the mount's `max_versions` left out. */
  readonly dropped: number;
  /** The number of given versions that the mount's `delete_version_after` deletes sooner. */
  readonly shortened: number;
  readonly ties: Ties | undefined;
}

/**
 * Writes to the mount `target`, and drops the versions beyond its limit. Returns undefined, and writes nothing, for a
 * history whose name is taken. Throws `LogicalError`.
 */
export function storeVersions(context: Writer, target: Mounted, write: LaterVersions | NextVersion): Stored;
export function storeVersions(context: Writer, target: Mounted, write: History): Stored | undefined;
export function storeVersions(
  context: Writer,
  target: Mounted,
  write: History | LaterVersions | NextVersion,
): Stored | undefined {
  const { others, nowMs } = context;
  const { key, metadata } = write;
  const rows = KvRows.of(target);
  const config = rows.config();
  const deletedMs = deletionTimeMs(config, metadata, nowMs);
  if (write.kind === "next") {
    const version = { record: { createdMs: nowMs, deletedMs, destroyed: false }, json: write.json };
    const range = { firstVersion: metadata.currentVersion + 1, oldestVersion: metadata.versions.first };
    const authors = withAuthors(metadata.authors, [authorOf(context, write.how)], range);
    return append(rows, key, { ...metadata, updatedMs: nowMs, authors }, [version], versionsKept(config, metadata));
  }
  // The secret's own lifetime may be younger than its versions, so only the mount's is imposed on them.
  const outlives = ({ record }: StoredVersion): boolean =>
    config.deleteVersionAfterSeconds > 0 &&
    !record.destroyed &&
    (record.deletedMs === 0 || record.deletedMs > deletedMs);
  const versions = write.versions.map((one) =>
    outlives(one) ? { ...one, record: { ...one.record, deletedMs } } : one,
  );
  const kept = write.how === "move" ? Number.MAX_SAFE_INTEGER : historyKept(config, metadata);
  const shortened = write.versions.slice(-kept).filter(outlives).length;
  if (write.kind === "later") {
    const range = { firstVersion: metadata.currentVersion + 1, oldestVersion: metadata.versions.first };
    const authors = withAuthors(metadata.authors, authorsOf(context, write.how, versions), range);
    return { ...append(rows, key, { ...metadata, authors }, versions, versionsKept(config, metadata)), shortened };
  }
  if (others !== undefined) requireCreate(others, target, write);
  if (rows.metadata(key) !== undefined) return undefined;
  const before = metadata.currentVersion - versions.length;
  const authors =
    write.how === "move"
      ? metadata.authors
      : withAuthors(NO_AUTHORS, authorsOf(context, write.how, versions), {
          firstVersion: before + 1,
          oldestVersion: 0,
        });
  const empty = {
    ...metadata,
    authors,
    deletions: write.how === "move" ? metadata.deletions : NO_DELETIONS,
    currentVersion: before,
    versions: new VersionTable(before + 1, new Uint8Array(0)),
  };
  return { ...append(rows, key, empty, versions, kept), shortened };
}

/** Throws `LogicalError` permission_denied unless the token could write the secret and its settings by hand. */
export function requireCreate(
  others: OtherPaths,
  { mount }: Mounted,
  { key, shownAs = key }: Pick<History, "key" | "shownAs">,
): void {
  for (const section of ["data", "metadata"]) {
    requireCapability(others, "create", { folder: `${mount.path}${section}/`, name: key, shownAs });
  }
}

/** Tells the client what the mount's limits changed in a history. */
export function limitWarnings({ dropped, shortened }: Pick<Stored, "dropped" | "shortened">): string[] {
  return [
    ...(dropped > 0 ? [`Old versions were left out because of the destination's max_versions: ${dropped}.`] : []),
    ...(shortened > 0 ? [`Versions will be deleted after the destination's delete_version_after: ${shortened}.`] : []),
  ];
}

function authorsOf(context: Writer, how: WriteOperation, versions: readonly StoredVersion[]): (Author | undefined)[] {
  const client = authorOf(context, how);
  return versions.map(({ createdBy = client }) => createdBy ?? undefined);
}

function append(rows: KvRows, key: string, before: KeyMetadata, added: readonly StoredVersion[], kept: number): Stored {
  const currentVersion = before.currentVersion + added.length;
  const oldestVersion =
    currentVersion - before.oldestVersion >= kept ? currentVersion - kept + 1 : before.oldestVersion;
  let { versions } = before;
  let dropped = 0;
  const deletions: ForeignDeletion[] = [];
  for (const [i, { record, json, deletedBy }] of added.entries()) {
    const number = before.currentVersion + 1 + i;
    if (deletedBy) deletions.push({ author: deletedBy, number, deletedMs: record.deletedMs });
    versions = versions.append(record, oldestVersion);
    if (json === undefined) continue;
    if (number < oldestVersion) dropped++;
    else rows.putData(key, number, json);
  }
  const lastDropped = Math.min(oldestVersion - 1, before.currentVersion);
  for (let number = before.versions.first; number <= lastDropped; number++) rows.deleteData(key, number);
  const metadata = withForeignDeletions({ ...before, currentVersion, oldestVersion, versions }, deletions);
  return { metadata, dropped, shortened: 0, ties: rows.putMetadata(key, metadata) };
}
