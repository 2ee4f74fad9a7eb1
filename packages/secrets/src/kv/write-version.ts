/** Adds a version to a secret: shared by POST and PATCH of `data/`. */
import {
  type JsonNode,
  LogicalError,
  type LogicalResponse,
  parseInteger,
  type RequestContext,
} from "@strongroom/logical";
import { announce } from "./changes.ts";
import type { KvConfig } from "./config.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { versionReply } from "./replies.ts";
import { deletionTimeMs, versionsKept } from "./retention.ts";

/**
 * Check-and-set: `options.cas` must be the number of the current version, deleted or not, or 0 for a secret without
 * versions. Throws `LogicalError`, with `fromState` if the refusal depends on the stored state.
 */
export function checkAndSet(options: JsonNode | undefined, config: KvConfig, metadata: KeyMetadata | undefined): void {
  const given = options?.get("cas");
  if (given === undefined) {
    if (!config.casRequired && metadata?.casRequired !== true) return;
    throw new LogicalError("check_and_set_required", "check-and-set parameter required for this call", {
      fromState: true,
    });
  }
  const cas = given.asInteger() ?? parseInteger(given.asString());
  if (cas === undefined) throw new LogicalError("invalid_request", "error parsing check-and-set parameter");
  if (cas === (metadata?.currentVersion ?? 0)) return;
  throw new LogicalError("check_and_set_mismatch", "check-and-set parameter did not match the current version", {
    fromState: true,
  });
}

export interface NewVersion {
  readonly key: string;
  /** The client's own bytes. */
  readonly json: Uint8Array;
  /** Before the write. */
  readonly metadata: KeyMetadata;
  readonly config: KvConfig;
  readonly operation: "data-write" | "data-patch";
}

/** Writes the version and drops those beyond the limit. */
export function writeVersion(
  context: RequestContext,
  { key, json, metadata, config, operation }: NewVersion,
): LogicalResponse {
  const { nowMs } = context;
  const rows = KvRows.of(context);
  const version = metadata.currentVersion + 1;
  const record = { createdMs: nowMs, deletedMs: deletionTimeMs(config, metadata, nowMs), destroyed: false };
  rows.putData(key, version, json);
  const kept = versionsKept(config, metadata);
  const oldestVersion = version - metadata.oldestVersion >= kept ? version - kept + 1 : metadata.oldestVersion;
  for (let dropped = metadata.versions.first; dropped < oldestVersion; dropped++) rows.deleteData(key, dropped);
  const versions = metadata.versions.append(record, oldestVersion);
  const updated = { ...metadata, currentVersion: version, oldestVersion, updatedMs: nowMs, versions };
  rows.putMetadata(key, updated);
  announce(context, { name: key, operation, before: metadata, after: updated });
  return { kind: "data", data: versionReply(updated, version, record) };
}
