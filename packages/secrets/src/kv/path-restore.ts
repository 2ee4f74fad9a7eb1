/** `restore/<path>`: writes a secret that another server had, with the numbers and times of its versions. */

import {
  definePath,
  invalid,
  type JsonNode,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
  withWarnings,
} from "@strongroom/logical";
import { creation, requireCapability, touch } from "./capabilities.ts";
import { announce } from "./changes.ts";
import { replaceCustomMetadata } from "./custom-metadata.ts";
import { newKeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { checkMaxVersions } from "./retention.ts";
import { PATH_FIELD, secretKey } from "./secret-key.ts";
import { limitWarnings, type StoredVersion, storeVersions } from "./store-versions.ts";
import { type Author, foreignAuthor } from "./version-authors.ts";

export const pathRestore: PathDefinition = definePath({
  pattern: "restore/*path",
  effect: {
    class: "secret",
    asksPolicies: true,
    touches: ({ mount }, given) => {
      const key = secretKey(given);
      return given.get("continues") ? [touch(mount, "update", "data", key)] : creation(mount, key);
    },
  },
  sudo: true,
  batchable: true,
  fields: {
    path: PATH_FIELD,
    versions: {
      type: "object",
      secret: true,
      size: "body",
      description:
        "The versions by number, without gaps: created_time, deletion_time, destroyed, created_by and deleted_by as in the secret's " +
        "metadata, and data. A version without data is stored as destroyed. Without created_by, the client is its author.",
    },
    continues: {
      type: "bool",
      description: "Add the versions to an existing secret. The first must follow its current one. Its settings stay.",
      default: false,
    },
    created_time: { type: "string", description: "When the secret was created; now by default." },
    updated_time: { type: "string", description: "When the secret was changed; now by default." },
    max_versions: { type: "int", description: "The number of versions to keep; 0 leaves it to the mount.", default: 0 },
    cas_required: { type: "bool", description: "If true, every write must carry the cas option.", default: false },
    delete_version_after: {
      type: "duration",
      description: "How long a version lives before it is deleted.",
      default: 0,
    },
    custom_metadata: { type: "object", description: "A map of strings that describes the secret." },
  },
  operations: {
    update: {
      summary: "Write a secret with its history.",
      handler(context, _request, given) {
        const key = secretKey(given);
        const versions = parseVersions(given.get("versions"));
        const updatedMs = timeOf(given.get("updated_time"), "updated_time") || context.nowMs;
        if (given.get("continues")) return addVersions(context, { key, versions, updatedMs });
        const custom = given.get("custom_metadata");
        const first = versions[0]?.number ?? 1;
        const metadata = {
          ...newKeyMetadata(context.nowMs),
          createdMs: timeOf(given.get("created_time"), "created_time") || context.nowMs,
          updatedMs,
          currentVersion: first + versions.length - 1,
          oldestVersion: first > 1 ? first : 0,
          maxVersions: checkMaxVersions(given.get("max_versions")),
          casRequired: given.get("cas_required"),
          deleteVersionAfterSeconds: given.get("delete_version_after"),
          customMetadata: custom === undefined ? new Uint8Array(0) : replaceCustomMetadata(custom),
        };
        const stored = storeVersions(context, context, { kind: "history", key, metadata, versions, how: "restore" });
        if (stored === undefined) {
          throw refused(`${context.mount.path}${key} exists already`);
        }
        announce(context, { name: key, operation: "data-write", before: undefined, after: stored.metadata });
        return withWarnings({ kind: "empty" }, limitWarnings(stored));
      },
    },
  },
  synopsis: "Writes a secret of another server with its history.",
  description:
    "The secret must not exist, and the token needs create on its data/ and metadata/. With continues, it must exist, and " +
    "the token needs update on its data/. The limits of the mount apply. The next version gets the number after the last one given.",
});

interface GivenVersion extends StoredVersion {
  readonly number: number;
}

/** Throws `LogicalError` unless the first version follows the current one, which makes the write a check-and-set. */
function addVersions(
  context: RequestContext,
  { key, versions, updatedMs }: { key: string; versions: readonly GivenVersion[]; updatedMs: number },
): LogicalResponse {
  const { others, mount } = context;
  const data = { folder: `${mount.path}data/`, name: key, shownAs: key };
  if (others !== undefined) requireCapability(others, "update", data);
  const before = KvRows.of(context).metadata(key);
  if (before === undefined || versions[0]?.number !== before.currentVersion + 1) {
    throw refused(`the versions do not continue those of ${mount.path}${key}`);
  }
  const metadata = { ...before, updatedMs };
  const stored = storeVersions(context, context, { kind: "later", key, metadata, versions, how: "restore" });
  announce(context, { name: key, operation: "data-write", before, after: stored.metadata });
  return withWarnings({ kind: "empty" }, limitWarnings(stored));
}

/** Ascending. Throws `LogicalError`. */
function parseVersions(given: JsonNode | undefined): readonly GivenVersion[] {
  const members = given?.members() ?? [];
  checkMaxVersions(members.length);
  const versions = members.map(({ key, value }): GivenVersion => {
    if (!/^[1-9]\d{0,13}$/.test(key) || !value.isObject()) throw invalid("versions maps numbers to objects");
    const given = value.get("data");
    const data =
      given === undefined || given.isNull() || value.get("destroyed")?.asBoolean() === true ? undefined : given;
    if (data !== undefined && !data.isObject()) throw invalid(`the data of version ${key} is not an object`);
    const [createdMs, deletedMs] = ["created_time", "deletion_time"].map((name) =>
      timeOf(value.get(name)?.asString(), `${name} of version ${key}`),
    );
    const record = { createdMs: createdMs ?? 0, deletedMs: deletedMs ?? 0, destroyed: data === undefined };
    const createdBy = parseAuthor(value.get("created_by"), `created_by of version ${key}`);
    const deletedBy = parseAuthor(value.get("deleted_by"), `deleted_by of version ${key}`);
    return { number: Number(key), json: data?.bytes(), record, createdBy, deletedBy };
  });
  versions.sort((a, b) => a.number - b.number);
  const gap = versions.find(({ number }, i) => number !== (versions[0]?.number ?? 0) + i);
  if (gap !== undefined) throw invalid(`the version before ${gap.number} is missing`);
  return versions;
}

/** Returns null for an author that the other server does not know. Throws `LogicalError`. */
function parseAuthor(given: JsonNode | undefined, name: string): Author | null | undefined {
  if (given === undefined) return undefined;
  if (given.isNull()) return null;
  if (!given.isObject()) throw invalid(`${name} is not an object`);
  const text = (member: string): string => given.get(member)?.asString() ?? "";
  return foreignAuthor({
    actor: text("actor"),
    entityId: text("entity_id"),
    operation: text("operation") || "restore",
  });
}

/** Milliseconds since 1970; 0 for no time. Throws `LogicalError`. */
function timeOf(text: string | undefined, name: string): number {
  if (text === undefined || text === "") return 0;
  const ms = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number.NaN;
  if (!(ms >= 0)) throw invalid(`${name} is not a time such as 2026-01-02T03:04:05Z`);
  return ms;
}
