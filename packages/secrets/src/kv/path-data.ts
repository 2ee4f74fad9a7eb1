/** `data/<path>`: reads, writes, patches and soft-deletes the newest version of a secret. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  type JsonNode,
  LogicalError,
  type LogicalResponse,
  mergePatch,
  type PathDefinition,
  RawJson,
  type RequestContext,
  withWarnings,
} from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { deleteVersions } from "./change-versions.ts";
import { findVersion } from "./find-version.ts";
import { newKeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { recoverIf } from "./recovery.ts";
import { deletionWarnings } from "./references/followers.ts";
import { PATH_FIELD, readableKey, secretKey } from "./secret-key.ts";
import { VERSION_FIELD, wantedVersion } from "./version-fields.ts";
import { answerWrite, checkAndSet } from "./write-version.ts";

const fields = {
  path: PATH_FIELD,
  version: {
    isOvertaken: (given: JsonNode, stored: JsonNode, operation: string) =>
      operation === "delete" && isOlder(given, stored),
    type: "int",
    description: `${VERSION_FIELD.description} A delete with a version is refused unless that is the current one.`,
  },
  options: {
    isOvertaken: (given: JsonNode, stored: JsonNode) => given.isObject() && isOlder(given.get("cas"), stored),
    type: "object",
    members: { cas: { type: "int", description: "The version that the write replaces." } },
    description:
      'Options of the write. Set "cas" to the number of the current version, or to 0 to write only a new secret.',
  },
  data: {
    type: "object",
    secret: true,
    size: "body",
    description: "The contents of the secret: a JSON object, kept byte for byte.",
  },
} as const satisfies FieldSchemas;

/** Clients write `"data": null` for a secret without contents, and read it back. */
const NULL: Uint8Array = utf8("null");

type DataFields = Fields<typeof fields>;

export const pathData: PathDefinition = definePath({
  pattern: "data/*path",
  withoutTrash: "The version stays with its secret, and undelete/ brings it back.",
  object: { noun: "secret", list: "metadata/*path" },
  effect: "secret",
  fields,
  operations: {
    read: {
      summary: "Read a version of the secret, the current one by default.",
      waitsOnlyForItsRows: true,
      handler: (c, _r, f) => read(c, f),
    },
    create: { summary: "Write the first version of a secret.", handler: (c, _r, f) => write(c, f) },
    update: { summary: "Write a new version of the secret.", handler: (c, _r, f) => write(c, f) },
    patch: {
      summary: "Write a new version, merged from the current one and a patch.",
      handler: (c, _r, f) => patch(c, f),
    },
    delete: { summary: "Delete the current version; it can be undeleted.", handler: (c, _r, f) => softDelete(c, f) },
  },
  snapshots: { recover },
  batchable: true,
  comparison: { contents: "data" },
  existence: (context, _request, given) => KvRows.of(context).metadata(secretKey(given)) !== undefined,
  synopsis: "The value of a secret, by version.",
  description:
    "A write makes a new version and leaves the older ones. A delete marks the current version as deleted; its data stays " +
    "until it is destroyed or too many newer versions have come.",
});

function read(context: RequestContext, given: DataFields): LogicalResponse {
  const key = readableKey(given);
  if (key === undefined) return { kind: "not-found" };
  const rows = KvRows.of(context);
  const wanted = wantedVersion(given.get("version"));
  const version = findVersion(rows.metadata(key), { wanted, nowMs: context.nowMs, field: "data" });
  if (!version.found) return version.response;
  return { kind: "data", data: { data: new RawJson(rows.data(key, version.number)), metadata: version.reply } };
}

function write(context: RequestContext, given: DataFields): LogicalResponse | Promise<LogicalResponse> {
  const key = secretKey(given);
  const json = given.isNull("data") ? NULL : requireData(given).bytes();
  const rows = KvRows.of(context);
  const config = rows.config();
  const existing = rows.metadata(key);
  checkAndSet(given.get("options"), config, existing);
  const metadata = existing ?? newKeyMetadata(context.nowMs);
  return answerWrite(context, { key, json, metadata, operation: "data-write" });
}

/** Writes the version that was current in the snapshot as a new one. A secret that is gone also regains its settings. */
function recover(past: RequestContext, source: DataFields) {
  const savedKey = secretKey(source);
  const savedRows = KvRows.of(past);
  const saved = savedRows.metadata(savedKey);
  const version = findVersion(saved, { wanted: 0, nowMs: past.nowMs });
  if (saved === undefined || !version.found) return undefined;
  const json = savedRows.data(savedKey, version.number);
  return (context: RequestContext, target: DataFields, mode: string | undefined): Promise<LogicalResponse> => {
    const key = secretKey(target);
    const { maxVersions, casRequired, deleteVersionAfterSeconds, customMetadata } = saved;
    // A copy gets none of them, since the token may not be allowed to read the original's metadata.
    const settings = key === savedKey && { maxVersions, casRequired, deleteVersionAfterSeconds, customMetadata };
    const rows = KvRows.of(context);
    const before = rows.metadata(key);
    const current = (): Uint8Array | undefined => {
      const latest = findVersion(before, { wanted: 0, nowMs: context.nowMs });
      return latest.found ? rows.data(key, latest.number) : undefined;
    };
    const metadata = before ?? { ...newKeyMetadata(context.nowMs), ...settings };
    return recoverIf(mode, { saved: json, current }, () =>
      answerWrite(context, { key, json, metadata, operation: "data-write", how: "recover" }),
    );
  };
}

function patch(context: RequestContext, given: DataFields): LogicalResponse | Promise<LogicalResponse> {
  const key = secretKey(given);
  const change = requireData(given);
  const rows = KvRows.of(context);
  const config = rows.config();
  const metadata = rows.metadata(key);
  if (metadata === undefined || metadata.currentVersion === 0) return { kind: "not-found" };
  checkAndSet(given.get("options"), config, metadata);
  const current = findVersion(metadata, { wanted: 0, nowMs: context.nowMs });
  if (!current.found) return current.response;
  const json = mergePatch(rows.document(key, current.number), change);
  const patched = change.isObject() ? change.members().map((member) => member.key) : [];
  return answerWrite(context, { key, json, metadata, operation: "data-patch", patched });
}

async function softDelete(context: RequestContext, given: DataFields): Promise<LogicalResponse> {
  const key = secretKey(given);
  const current = KvRows.of(context).metadata(key)?.currentVersion ?? 0;
  const wanted = wantedVersion(given.get("version"));
  if (wanted !== 0 && wanted !== current) {
    throw new LogicalError("check_and_set_mismatch", `version ${wanted} is not the current one: nothing was deleted`, {
      fromState: true,
    });
  }
  const deleted = deleteVersions(context, { operation: "data-delete", key, numbers: new Set([current]) });
  return withWarnings({ kind: "empty" }, deleted.length === 0 ? [] : await deletionWarnings(context, key));
}

function requireData(given: DataFields): JsonNode {
  const data = given.get("data");
  if (data === undefined) throw new LogicalError("invalid_request", "no data provided");
  return data;
}

function isOlder(version: JsonNode | undefined, read: JsonNode): boolean {
  return (
    Number(version?.asInteger() ?? version?.asString()) < Number(read.get("metadata")?.get("version")?.asInteger())
  );
}
