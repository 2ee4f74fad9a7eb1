/** Adds a version to a secret: shared by POST and PATCH of `data/`, and by rotations. */

import {
  type JsonNode,
  LogicalError,
  type LogicalResponse,
  parseInteger,
  type RequestContext,
  withWarnings,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { announce } from "./changes.ts";
import type { KvConfig } from "./config.ts";
import { readableVersion } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { keysBetween } from "./logged-secret.ts";
import { noteOverwrite, type Write } from "./owned-key.ts";
import { lostKeyWarnings, overwriteWarnings } from "./references/overwrite.ts";
import type { Ties } from "./references/reference-rows.ts";
import { versionReply } from "./replies.ts";
import { storeVersions } from "./store-versions.ts";
import type { WriteOperation } from "./version-authors.ts";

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
  // Clients look for this whole sentence before they retry.
  throw new LogicalError("check_and_set_mismatch", "check-and-set parameter did not match the current version", {
    fromState: true,
  });
}

export interface NewVersion extends Write {
  readonly operation: "data-write" | "data-patch";
  /** The operation that `created_by` shows, if it is no plain write or patch. */
  readonly how?: WriteOperation;
  /** The keys of a client's patch. */
  readonly patched?: readonly string[];
}

type Context = Pick<RequestContext, "storage" | "mount" | "others" | "nowMs" | "client">;

/** Writes the version and announces it. Returns the new metadata, and the warning if it overwrites a rotated key. */
export function writeVersion(
  context: Context,
  { key, json, metadata, operation, how, patched }: NewVersion,
): { readonly after: KeyMetadata; readonly ties: Ties | undefined; readonly warning: string | undefined } {
  const plain = operation === "data-patch" ? "patch" : metadata.currentVersion === 0 ? "create" : "update";
  const warning = how === "rotate" ? undefined : noteOverwrite(context, { key, json, metadata });
  const next = {
    kind: "next",
    key,
    metadata,
    json,
    how: how ?? context.storage.log?.blindOperation() ?? plain,
  } as const;
  // The write may drop the previous version.
  const keys = context.storage.log?.wants(key) ? keysBetween(readableData(context, key, metadata), json) : undefined;
  const { metadata: after, ties } = storeVersions(context, context, next);
  const sent = how === undefined ? (patched ?? keys?.sent) : undefined;
  announce(context, { name: key, operation, before: metadata, after }, keys && { ...keys, sent, operation: next.how });
  return { after, ties, warning };
}

/** Writes a client's version, and returns the response. That is a promise only if other secrets follow this one. */
export function answerWrite(context: Context, version: NewVersion): LogicalResponse | Promise<LogicalResponse> {
  const { key: name, json } = version;
  const { after, ties, warning } = writeVersion(context, version);
  const record = present(after.versions.get(after.currentVersion), "a new version is in the table");
  const data = versionReply(after, after.currentVersion, record);
  const response: LogicalResponse =
    warning === undefined ? { kind: "data", data } : { kind: "data", data, warnings: [warning] };
  if (ties === undefined) return response;
  const warned = withWarnings(response, ties.reference ? overwriteWarnings(ties.reference, json) : []);
  if (!ties.isSource) return warned;
  return lostKeyWarnings(context, { name, metadata: after, json }).then((lost) => withWarnings(warned, lost));
}

function readableData(context: Context, key: string, metadata: KeyMetadata): Uint8Array | undefined {
  const version = readableVersion(metadata, context.nowMs);
  return version === undefined ? undefined : KvRows.of(context).data(key, version);
}
