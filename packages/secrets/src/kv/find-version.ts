/** Finds a version to read, and distinguishes the reasons for its absence. */
import type { JsonValue, LogicalResponse } from "@strongroom/logical";
import type { KeyMetadata } from "./key-metadata.ts";
import { versionReply } from "./replies.ts";
import type { VersionMetadata } from "./version-table.ts";

export type FoundVersion =
  | { readonly found: true; readonly number: number; readonly reply: { readonly [key: string]: JsonValue } }
  | { readonly found: false; readonly response: LogicalResponse };

/**
 * Version `wanted` of a secret; 0 is the current one. A version that never existed is a plain 404. A deleted or
 * destroyed one is a 404 with its metadata, and null under `field` if that is named.
 */
export function findVersion(
  metadata: KeyMetadata | undefined,
  { wanted, nowMs, field }: { readonly wanted: number; readonly nowMs: number; readonly field?: "data" | "subkeys" },
): FoundVersion {
  const number = wanted === 0 ? (metadata?.currentVersion ?? 0) : wanted;
  const version = metadata?.versions.get(number);
  if (metadata === undefined || version === undefined) return { found: false, response: { kind: "not-found" } };
  const reply = versionReply(metadata, number, version);
  if (!version.destroyed && !isDeleted(version, nowMs)) return { found: true, number, reply };
  const data = field === undefined ? reply : { [field]: null, metadata: reply };
  return { found: false, response: { kind: "data", status: 404, data } };
}

/** True if the current version is deleted or destroyed, so that a read finds no values. */
export function readsAsDeleted(metadata: KeyMetadata | undefined, nowMs: number): boolean {
  const current = metadata?.versions.get(metadata.currentVersion);
  return current !== undefined && (current.destroyed || isDeleted(current, nowMs));
}

/** A deletion time in the future does not count yet. */
export function isDeleted(version: VersionMetadata, nowMs: number): boolean {
  return version.deletedMs !== 0 && version.deletedMs <= nowMs;
}

/** The version that a read returns, if any. */
export function readableVersion(metadata: KeyMetadata | undefined, nowMs: number): number | undefined {
  const current = metadata?.versions.get(metadata.currentVersion);
  return current === undefined || current.destroyed || isDeleted(current, nowMs) ? undefined : metadata?.currentVersion;
}
