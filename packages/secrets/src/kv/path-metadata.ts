/** `metadata/<path>`: a secret's settings, version times and custom metadata, and the list of secrets. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  formatDuration,
  formatTimestamp,
  isScan,
  type JsonValue,
  type LogicalRequest,
  type LogicalResponse,
  listResponse,
  type PathDefinition,
  type RequestContext,
  withWarnings,
} from "@strongroom/logical";
import { announce } from "./changes.ts";
import { patchCustomMetadata, replaceCustomMetadata } from "./custom-metadata.ts";
import { isDeleted, readsAsDeleted } from "./find-version.ts";
import { type KeyMetadata, newKeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { deletionWarnings } from "./references/followers.ts";
import { authorReply, customMetadataReply } from "./replies.ts";
import { checkMaxVersions } from "./retention.ts";
import { asFolder, PATH_FIELD, readableKey, secretKey } from "./secret-key.ts";
import { deleteSecret, TRASHED_VERSIONED } from "./trashed-secret.ts";
import { authorOfVersion, decodeAuthors } from "./version-authors.ts";
import { decodeDeletions } from "./version-deletions.ts";

const fields = {
  path: PATH_FIELD,
  max_versions: {
    type: "int",
    description: "The number of versions to keep; 0 leaves it to the mount.",
  },
  cas_required: { type: "bool", description: "If true, every write must carry the cas option." },
  delete_version_after: {
    type: "duration",
    description:
      "How long a version lives before it is deleted, at most as long as the mount says; 0 leaves it to the mount.",
  },
  custom_metadata: {
    type: "object",
    description: "A map of strings that describes the secret. Replaced whole by a write.",
  },
  after: {
    type: "string",
    // Only a list takes it.
    secret: false,
    description: "List only what comes after this name.",
  },
  limit: { type: "int", description: "List at most this many names; all of them if it is not positive." },
  exclude_deleted: { type: "bool", description: "Do not list the secrets whose current version is deleted." },
  mark_deleted: {
    type: "bool",
    description: "Name in key_info the listed secrets whose current version is deleted or destroyed.",
  },
} as const satisfies FieldSchemas;

/** A write of none of these leaves the secret unchanged or absent. */
const SETTINGS = ["max_versions", "cas_required", "delete_version_after", "custom_metadata"] as const;

type MetadataFields = Fields<typeof fields>;

export const pathMetadata: PathDefinition = definePath({
  pattern: "metadata/*path",
  effect: { class: "setting", also: "data/*path" },
  fields,
  operations: {
    read: {
      summary: "Read a secret's metadata and the times of its versions.",
      waitsOnlyForItsRows: true,
      handler: (c, _r, f) => read(c, f),
    },
    list: { summary: "List the secrets and folders below a path.", scans: true, handler: list },
    create: { summary: "Make a secret's metadata, without a version.", handler: (c, _r, f) => write(c, f) },
    update: { summary: "Change what is given of a secret's metadata.", handler: (c, _r, f) => write(c, f) },
    patch: { summary: "Change a secret's metadata; null removes.", handler: (c, _r, f) => patch(c, f) },
    delete: {
      summary: "Delete a secret with all its versions. The trash keeps it, by default for seven days.",
      effect: { class: "deletion", sameAs: "data/*path" },
      handler: (c, _r, f) => remove(c, f),
    },
  },
  snapshots: {},
  batchable: "delete",
  withoutValues: { operations: ["read", "list"] },
  trash: TRASHED_VERSIONED,
  rewrite: "given",
  comparison: {
    dependsOn: { delete: ["current_version"] },
    action(given, operation) {
      if (operation === "read" || operation === "list") return undefined;
      const verb = operation === "delete" ? "Destroy all versions of" : "Change the settings of";
      return { verb, name: given.get("path") ?? "" };
    },
    secrets: ({ mount }, given, operation) => [
      { path: `${mount.path}data/${secretKey(given)}`, kind: operation === "delete" ? "removed" : "changed" },
    ],
  },
  existence: (context, _request, given) => KvRows.of(context).metadata(secretKey(given)) !== undefined,
  synopsis: "A secret's history and settings, without its values.",
  description: "Reading this needs no access to the data, nor gives it.",
});

function read(context: RequestContext, given: MetadataFields): LogicalResponse {
  const key = readableKey(given);
  const metadata = key === undefined ? undefined : KvRows.of(context).metadata(key);
  if (metadata === undefined) return { kind: "not-found" };
  const versions = new Map<string, JsonValue>();
  const authors = decodeAuthors(metadata.authors);
  const deletions = decodeDeletions(metadata);
  const deleters = new Map(deletions.flatMap((deletion) => deletion.versions.map((number) => [number, deletion])));
  for (const number of metadata.versions.versions()) {
    const version = metadata.versions.get(number);
    if (version === undefined) continue;
    versions.set(String(number), {
      created_by: authorReply(authorOfVersion(authors, number)),
      created_time: formatTimestamp(version.createdMs),
      deleted_by: authorReply(deleters.get(number)),
      deletion_time: version.deletedMs === 0 ? "" : formatTimestamp(version.deletedMs),
      destroyed: version.destroyed,
    });
  }
  const { currentVersion } = metadata;
  const last =
    deletions[0]?.currentVersion === currentVersion ? deletions[0] : authorOfVersion(authors, currentVersion);
  return {
    kind: "data",
    data: {
      cas_required: metadata.casRequired,
      created_time: formatTimestamp(metadata.createdMs),
      current_version: metadata.currentVersion,
      custom_metadata: customMetadataReply(metadata),
      delete_version_after: formatDuration(metadata.deleteVersionAfterSeconds),
      last_updated_by: authorReply(last),
      max_versions: metadata.maxVersions,
      oldest_version: metadata.oldestVersion,
      updated_time: formatTimestamp(metadata.updatedMs),
      versions,
    },
  };
}

async function list(context: RequestContext, request: LogicalRequest, given: MetadataFields): Promise<LogicalResponse> {
  const after = given.get("after");
  const limit = given.get("limit") ?? 0;
  const folder = asFolder(given.get("path"));
  const filters = given.get("exclude_deleted") === true;
  const page = { ...(after === undefined ? {} : { after }), ...(limit > 0 && !filters ? { limit } : {}) };
  const rows = KvRows.of(context);
  const names = await (isScan(request) ? rows.scan(folder, page) : rows.list(folder, page));
  const marks = given.get("mark_deleted") === true;
  if (!filters && !marks) return listResponse(names);
  const kept: string[] = [];
  const info = new Map<string, JsonValue>();
  for (const name of names) {
    await context.storage.pacer.step();
    const metadata = name.endsWith("/") ? undefined : rows.metadata(folder + name);
    const current = metadata?.versions.get(metadata.currentVersion);
    if (filters && current !== undefined && isDeleted(current, context.nowMs)) continue;
    if (marks && readsAsDeleted(metadata, context.nowMs)) info.set(name, { deleted: true });
    if (kept.push(name) === limit) break;
  }
  return info.size === 0 ? listResponse(kept) : { kind: "data", data: { key_info: info, keys: kept } };
}

function write(context: RequestContext, given: MetadataFields): LogicalResponse {
  const key = secretKey(given);
  if (!SETTINGS.some((name) => given.has(name) || given.isNull(name))) return { kind: "empty" };
  const rows = KvRows.of(context);
  const custom = given.get("custom_metadata");
  const old = rows.metadata(key) ?? newKeyMetadata(context.nowMs);
  const customMetadata = custom === undefined ? old.customMetadata : replaceCustomMetadata(custom);
  const after = { ...withSettings(old, given), customMetadata, updatedMs: context.nowMs };
  announce(context, { name: key, operation: "metadata-write", before: old, after });
  return save(rows, key, after, given);
}

function patch(context: RequestContext, given: MetadataFields): LogicalResponse {
  const key = secretKey(given);
  const rows = KvRows.of(context);
  const old = rows.metadata(key);
  if (old === undefined) return { kind: "not-found" };
  const custom = given.get("custom_metadata");
  const kept = given.isNull("custom_metadata") ? new Uint8Array(0) : old.customMetadata;
  const customMetadata = custom === undefined ? kept : patchCustomMetadata(kept, custom);
  const settings = withSettings(old, given);
  const patched: KeyMetadata = {
    ...settings,
    maxVersions: given.isNull("max_versions") ? 0 : settings.maxVersions,
    casRequired: given.isNull("cas_required") ? false : settings.casRequired,
    deleteVersionAfterSeconds: given.isNull("delete_version_after") ? 0 : settings.deleteVersionAfterSeconds,
    customMetadata,
    updatedMs: context.nowMs,
  };
  announce(context, { name: key, operation: "metadata-patch", before: old, after: patched });
  return save(rows, key, patched, given);
}

function withSettings(old: KeyMetadata, given: MetadataFields): KeyMetadata {
  return {
    ...old,
    maxVersions: checkMaxVersions(given.get("max_versions") ?? old.maxVersions),
    casRequired: given.get("cas_required") ?? old.casRequired,
    deleteVersionAfterSeconds: given.get("delete_version_after") ?? old.deleteVersionAfterSeconds,
  };
}

function save(rows: KvRows, key: string, metadata: KeyMetadata, given: MetadataFields): LogicalResponse {
  rows.putMetadata(key, metadata);
  if (given.get("cas_required") !== false || !rows.config().casRequired) return { kind: "empty" };
  return {
    kind: "empty",
    warnings: ["Writes still need the cas option, because the mount has cas_required."],
  };
}

async function remove(context: RequestContext, given: MetadataFields): Promise<LogicalResponse> {
  const key = secretKey(given);
  const metadata = KvRows.of(context).metadata(key);
  if (metadata === undefined) return { kind: "empty" };
  deleteSecret(context, key);
  announce(context, { name: key, operation: "metadata-delete", before: metadata, after: undefined });
  return withWarnings({ kind: "empty" }, await deletionWarnings(context, key));
}
