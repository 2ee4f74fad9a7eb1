/** The kept versions as entries of the log. They are found in the metadata, so that a plain write costs nothing more. */
import type { ChangedKeys, ChangeLogHooks, KeptVersion, VersionSurvey } from "@strongroom/logical";
import { isDeleted } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows, walkSecrets } from "./kv-rows.ts";
import { keysBetween } from "./logged-secret.ts";
import { authorOfVersion, decodeAuthors } from "./version-authors.ts";
import { versionLists } from "./version-lists.ts";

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
  const { storage, folder } = asked;
  const isAsked = (timeMs: number): boolean => timeMs < asked.beforeMs && timeMs >= asked.sinceMs();
  for await (const page of versionLists(storage, folder)) {
    for (const { below, first, createdMs } of page.filter((list) => list.createdMs.some(isAsked))) {
      for (const [at, timeMs] of [...createdMs.entries()].reverse())
        if (isAsked(timeMs)) asked.add(folder + below, first + at, timeMs);
      const turn = storage.pacer.step(createdMs.length);
      if (turn !== undefined) await turn;
    }
  }
  const addPlain = (name: string, { createdMs }: KeyMetadata): boolean => {
    if (isAsked(createdMs)) asked.add(name, 1, createdMs);
    return true;
  };
  await walkSecrets(storage, folder, addPlain, ["plain/"]);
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
