/**
 * A secret's metadata without its data, and its row: format (4), cas_required, created and updated (u48), current and
 * oldest version (u48), max_versions (u32), delete_version_after in seconds (u48), custom metadata (u32 length, JSON,
 * or nothing), the authors (u32 length), `hadWebhook`, the deletions (u32 length), and the table of versions to the row's end.
 * Format 5 has the generation (u32) after the format.
 */
import { assert, ByteReader, ByteWriter } from "@strongroom/runtime";
import { NO_AUTHORS } from "./version-authors.ts";
import { VersionTable } from "./version-table.ts";

export interface KeyMetadata {
  /** Log time, milliseconds since 1970. */
  readonly createdMs: number;
  readonly updatedMs: number;
  /** 0: no version was written yet. */
  readonly currentVersion: number;
  /** 0 until versions were dropped for the first time, as in Vault; then the lowest one kept. */
  readonly oldestVersion: number;
  /** 0: the mount's. */
  readonly maxVersions: number;
  readonly casRequired: boolean;
  /** 0: the mount's. */
  readonly deleteVersionAfterSeconds: number;
  /** A JSON object of strings in the client's own bytes, or empty. */
  readonly customMetadata: Uint8Array;
  /** The encoded authors of the versions, or empty. */
  readonly authors: Uint8Array;
  /** The encoded clients that have deleted versions, or empty. */
  readonly deletions: Uint8Array;
  readonly versions: VersionTable;
  /** Tells its versions from those of earlier secrets of its name in the trash. `KvRows` sets it. */
  readonly generation: number;
  /** Set once the secret gets a webhook. Only the writes of such a secret need to read its rotation. */
  readonly hadWebhook?: true;
}

const FORMAT = 4;
const WITH_GENERATION = 5;
/** The greatest size of a row without custom metadata, authors, deletions and versions. */
const HEAD_BYTES = 53;

export const NO_DELETIONS: Uint8Array = new Uint8Array(0);

export function newKeyMetadata(nowMs: number): KeyMetadata {
  return {
    createdMs: nowMs,
    updatedMs: nowMs,
    currentVersion: 0,
    oldestVersion: 0,
    maxVersions: 0,
    casRequired: false,
    deleteVersionAfterSeconds: 0,
    customMetadata: new Uint8Array(0),
    authors: NO_AUTHORS,
    deletions: NO_DELETIONS,
    versions: VersionTable.EMPTY,
    generation: 0,
  };
}

/** Returns a new buffer. */
export function encodeKeyMetadata(metadata: KeyMetadata): Uint8Array {
  const { customMetadata, authors, deletions, versions, generation, hadWebhook } = metadata;
  const writer = new ByteWriter(
    HEAD_BYTES + customMetadata.length + authors.length + deletions.length + versions.records.length,
  );
  if (generation === 0) writer.u8(FORMAT);
  else writer.u8(WITH_GENERATION).u32(generation);
  return writer
    .u8(metadata.casRequired ? 1 : 0)
    .u48(metadata.createdMs)
    .u48(metadata.updatedMs)
    .u48(metadata.currentVersion)
    .u48(metadata.oldestVersion)
    .u32(metadata.maxVersions)
    .u48(metadata.deleteVersionAfterSeconds)
    .bytes(customMetadata)
    .bytes(authors)
    .u8(hadWebhook ? 1 : 0)
    .bytes(deletions)
    .raw(versions.records)
    .view();
}

/** The result refers to `row`. */
export function decodeKeyMetadata(row: Uint8Array): KeyMetadata {
  const reader = new ByteReader(row);
  const format = reader.u8();
  assert(format >= 1 && format <= WITH_GENERATION, "the metadata of a secret has an unknown format");
  const generation = format === WITH_GENERATION ? reader.u32() : 0;
  const casRequired = reader.u8() === 1;
  const createdMs = reader.u48();
  const updatedMs = reader.u48();
  const currentVersion = reader.u48();
  const oldestVersion = reader.u48();
  const maxVersions = reader.u32();
  const deleteVersionAfterSeconds = reader.u48();
  const customMetadata = reader.bytes();
  // Format 1 has no authors. Formats 1 to 3 have no deletions, and 3 stands for `hadWebhook`.
  const authors = format === 1 ? NO_AUTHORS : reader.bytes();
  const hadWebhook = format >= FORMAT ? reader.u8() === 1 : format === 3;
  const deletions = format >= FORMAT ? reader.bytes() : NO_DELETIONS;
  const versions = VersionTable.ending(currentVersion, reader.raw(reader.remaining));
  return {
    createdMs,
    updatedMs,
    currentVersion,
    oldestVersion,
    maxVersions,
    casRequired,
    deleteVersionAfterSeconds,
    customMetadata,
    authors,
    deletions,
    versions,
    generation,
    ...(hadWebhook && { hadWebhook }),
  };
}
