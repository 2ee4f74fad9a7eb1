/**
 * The latest deletions and undeletions of a secret's versions, the newest first. Each has the version that was current (u48),
 * actor, entity id and operation (u32 length and UTF-8 each), and the versions that it left deleted (u32 count, u48 each).
 */
import type { RequestContext } from "@strongroom/logical";
import { ByteReader, ByteWriter, fromUtf8, utf8 } from "@strongroom/runtime";
import type { KeyMetadata } from "./key-metadata.ts";
import { type Author, authorOf } from "./version-authors.ts";

export interface Deletion extends Author {
  readonly currentVersion: number;
  readonly versions: readonly number[];
}

/** Keeps the row of a secret with the most versions and authors below the limit of a row. */
const MAX_DELETIONS = 64;

/** Records the client that has deleted or undeleted these versions. */
export function withDeletion(
  context: Pick<RequestContext, "client">,
  metadata: KeyMetadata,
  operation: "delete" | "undelete",
  numbers: readonly number[],
): KeyMetadata {
  const author = authorOf(context, operation);
  if (author === undefined) return metadata;
  const newest = {
    ...author,
    currentVersion: metadata.currentVersion,
    versions: operation === "delete" ? numbers : [],
  };
  return withNewest(metadata, [newest], numbers);
}

/** A version that a client of another server has deleted. */
export interface ForeignDeletion {
  readonly author: Author;
  readonly number: number;
  readonly deletedMs: number;
}

/** Records the deletions of another server. `metadata` has their versions already. */
export function withForeignDeletions(metadata: KeyMetadata, given: readonly ForeignDeletion[]): KeyMetadata {
  const kept = given.filter(({ number }) => number >= metadata.versions.first);
  if (kept.length === 0) return metadata;
  const { currentVersion } = metadata;
  const currentSinceMs = metadata.versions.get(currentVersion)?.createdMs ?? 0;
  const newestFirst = kept.toSorted((a, b) => b.deletedMs - a.deletedMs);
  const byAuthor = new Map<string, Deletion & { readonly versions: number[] }>();
  for (const { author, number, deletedMs } of newestFirst) {
    const key = JSON.stringify(author);
    // A deletion from before the current version is not the secret's last change.
    const deletion = byAuthor.get(key) ?? {
      ...author,
      currentVersion: deletedMs >= currentSinceMs ? currentVersion : 0,
      versions: [],
    };
    deletion.versions.push(number);
    byAuthor.set(key, deletion);
  }
  return withNewest(
    metadata,
    [...byAuthor.values()],
    kept.map(({ number }) => number),
  );
}

/** Puts `newest` before the earlier deletions, which no longer count for the versions `numbers`. */
function withNewest(metadata: KeyMetadata, newest: readonly Deletion[], numbers: readonly number[]): KeyMetadata {
  const changed = new Set(numbers);
  const isKept = (number: number): boolean => number >= metadata.versions.first && !changed.has(number);
  const earlier = decodeDeletions(metadata)
    .map((deletion) => ({ ...deletion, versions: deletion.versions.filter(isKept) }))
    .filter(({ versions }) => versions.length > 0);
  const writer = new ByteWriter();
  for (const deletion of [...newest, ...earlier].slice(0, MAX_DELETIONS)) {
    writer.u48(deletion.currentVersion);
    for (const text of [deletion.actor, deletion.entityId, deletion.operation]) writer.bytes(utf8(text));
    writer.u32(deletion.versions.length);
    for (const number of deletion.versions) writer.u48(number);
  }
  return { ...metadata, deletions: writer.view() };
}

export function decodeDeletions({ deletions }: KeyMetadata): readonly Deletion[] {
  const all: Deletion[] = [];
  const reader = new ByteReader(deletions);
  const text = (): string => fromUtf8(reader.bytes());
  while (reader.remaining > 0) {
    const head = { currentVersion: reader.u48(), actor: text(), entityId: text(), operation: text() };
    all.push({ ...head, versions: Array.from({ length: reader.u32() }, () => reader.u48()) });
  }
  return all;
}
