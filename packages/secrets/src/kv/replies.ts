/** The responses of this engine. Members are sorted by name, as in Go's maps. */
import { formatTimestamp, type JsonValue, RawJson } from "@strongroom/logical";
import type { KeyMetadata } from "./key-metadata.ts";
import type { Author } from "./version-authors.ts";
import type { VersionMetadata } from "./version-table.ts";

/** The `metadata` of a version that was read or written. */
export function versionReply(
  metadata: KeyMetadata,
  number: number,
  version: VersionMetadata,
): { readonly [key: string]: JsonValue } {
  return {
    created_time: formatTimestamp(version.createdMs),
    custom_metadata: customMetadataReply(metadata),
    deletion_time: version.deletedMs === 0 ? "" : formatTimestamp(version.deletedMs),
    destroyed: version.destroyed,
    version: number,
  };
}

export function customMetadataReply(metadata: KeyMetadata): JsonValue {
  return metadata.customMetadata.length === 0 ? null : new RawJson(metadata.customMetadata);
}

/** The value of `created_by`, `deleted_by` and `last_updated_by`. A client is its entity. */
export function authorReply(author: Author | undefined): JsonValue {
  if (author === undefined) return null;
  const { actor, entityId, operation } = author;
  return { actor, client_id: entityId, ...(entityId !== "" && { entity_id: entityId }), operation };
}
