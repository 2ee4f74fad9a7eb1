/** The kept versions as entries of the log. They are found in the metadata, so that a plain write costs nothing more. */
import type { ChangedKeys, ChangeLogHooks, KeptVersion, VersionSurvey } from "@strongroom/logical";
import { isDeleted } from "./find-version.ts";
import { KvRows, walkSecrets } from "./kv-rows.ts";
import { keysBetween } from "./logged-secret.ts";
import { authorOfVersion, decodeAuthors } from "./version-authors.ts";

type Versions = NonNullable<ChangeLogHooks["versions"]>;
type Context = Parameters<Versions["dataOf"]>[0];

/** A client has sent all keys of such a version. */
const WHOLE = ["create", "update"];

export const LOG_PLAIN: ChangeLogHooks = { shownAt: "" };

export const LOG_VERSIONED: ChangeLogHooks = {
  shownAt: "metadata/",
  versions: {
    survey,
    timesOf(storage, name) {
      const table = KvRows.reader(storage).metadata(name)?.versions;
      return new Map(table?.versions().map((number) => [number, table.get(number)?.createdMs ?? 0]));
    },
    describe,
    dataOf,
    undeletedAt: "undelete/",
  },
};

async function survey(asked: VersionSurvey): Promise<void> {
  await walkSecrets(asked.storage, asked.folder, (name, { versions }) => {
    for (let number = versions.first + versions.count - 1; number >= versions.first; number--) {
      const createdMs = versions.get(number)?.createdMs ?? 0;
      if (createdMs < asked.beforeMs && createdMs >= asked.sinceMs()) asked.add(name, number, createdMs);
    }
    return true;
  });
}

function describe(context: Context, name: string, current: number): KeptVersion | undefined {
  const metadata = KvRows.of(context).metadata(name);
  const record = metadata?.versions.get(current);
  if (metadata === undefined || record === undefined) return undefined;
  const { createdMs } = record;
  const author = authorOfVersion(decodeAuthors(metadata.authors), current);
  // A copy keeps the times of its source's versions, at which nothing happened to this secret. Its row is the change.
  if (author?.operation === "copy") return undefined;
  const previous = metadata.versions.get(current - 1);
  const before = previous !== undefined && isDeleted(previous, createdMs) ? 0 : current - 1;
  const operation = author?.operation ?? "write";
  const { sent, differing } = keysOf(context, name, current, before);
  return {
    name,
    operation,
    versions: { current, createdMs, before },
    client: author && { displayName: author.actor, entityId: author.entityId },
    sent: WHOLE.includes(operation) ? sent : undefined,
    differing,
  };
}

/** A deleted version shows no keys. */
function keysOf(context: Context, name: string, version: number, before: number): ChangedKeys {
  const [old, now] = [dataOf(context, name, before), dataOf(context, name, version)];
  if (now?.isDeleted !== false) return {};
  const keys = keysBetween(old?.json, now.json);
  return before === 0 || old?.isDeleted === false ? keys : { sent: keys.sent };
}

function dataOf(context: Context, name: string, version: number): ReturnType<Versions["dataOf"]> {
  const rows = KvRows.of(context);
  const record = rows.metadata(name)?.versions.get(version);
  if (record === undefined || record.destroyed) return undefined;
  return { json: rows.data(name, version), isDeleted: isDeleted(record, context.nowMs) };
}
