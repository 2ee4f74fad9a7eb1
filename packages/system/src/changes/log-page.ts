/**
 * One page of the log of a folder or a secret, from the kept versions and from the rows of changes. A page ends between two
 * milliseconds, so that a time is all that the next one needs.
 */
import { changesIn, formerPaths, indexesAround, timeOfChange, WIDE_INDEX } from "@strongroom/core/history";
import type { Mount } from "@strongroom/core/mounts";
import { flatMapPaced } from "@strongroom/logical";
import { type ChangeReader, type LoggedChange, valuesPath } from "./logged-change.ts";

export interface LogQuestion {
  readonly mount: Mount;
  /** The secret whose changes are wanted, if any. */
  readonly secret: string | undefined;
  /** The same for a folder, which is empty or ends in a slash. */
  readonly folder: string | undefined;
  readonly beforeMs: number;
  readonly limit: number;
}

export interface LogPage {
  /** The newest first. */
  readonly changes: readonly LoggedChange[];
  /** The `beforeMs` of the next page, if there may be one. */
  readonly nextMs: number | undefined;
}

interface FoundVersion {
  readonly name: string;
  readonly version: number;
}

/** A page ends once it has looked at so many secrets of rows, or shows so many. */
const EXAMINED_MAX = 20_000;
const SHOWN_MAX = 2000;
/** Reading a row takes about as long as looking at so many of its secrets. */
const SECRETS_A_ROW = 10;

export async function logPage(reader: ChangeReader, question: LogQuestion): Promise<LogPage> {
  const versions = await newestVersions(reader, question);
  const times = [...versions.keys()].sort((a, b) => b - a);
  const rows = await rowsOf(reader, question);
  const changes: LoggedChange[] = [];
  let [examined, shown, lastMs] = [0, 0, question.beforeMs];
  for (;;) {
    const timeMs = Math.max(times[0] ?? -1, rows.nextMs());
    if (timeMs < 0) return { changes, nextMs: undefined };
    if (changes.length >= question.limit || examined >= EXAMINED_MAX || shown >= SHOWN_MAX)
      return { changes, nextMs: lastMs };
    if (times[0] === timeMs) times.shift();
    const found: LoggedChange[] = [];
    for (const id of await rows.take(timeMs)) {
      const stored = reader.stored(id);
      examined += SECRETS_A_ROW + (stored?.secrets.length ?? 0);
      const change = stored && (await reader.ofRow(id, stored, (path) => selects(question, path)));
      if (change) found.push(change);
    }
    const all = [...found, ...(await ownChanges(reader, question.mount, versions.get(timeMs) ?? [], found))];
    changes.push(...all.sort((a, b) => versionOf(b) - versionOf(a)));
    shown += all.reduce((sum, { secrets }) => sum + secrets.length, 0);
    lastMs = timeMs;
  }
}

/** Returns a change for each version that no row of its time names. */
async function ownChanges(
  reader: ChangeReader,
  mount: Mount,
  versions: readonly FoundVersion[],
  ofRows: readonly LoggedChange[],
): Promise<readonly LoggedChange[]> {
  const named = new Set(
    ofRows.flatMap(({ secrets }) => secrets.map((each) => `${each.versions?.current} ${each.name}`)),
  );
  return await flatMapPaced(reader.scope.tx.pacer, versions, ({ name, version }) => {
    const change = named.has(`${version} ${name}`) ? undefined : reader.ofVersion(mount, name, version);
    return change ? [change] : [];
  });
}

function selects({ mount, secret, folder }: LogQuestion, path: string): boolean {
  return (
    (secret !== undefined && path === valuesPath(mount, secret)) ||
    (folder !== undefined && path.startsWith(valuesPath(mount, folder)))
  );
}

function versionOf({ secrets: [first] }: LoggedChange): number {
  return first?.versions?.current ?? Number.MAX_SAFE_INTEGER;
}

/** Returns the versions of at least one more time than a page takes, by their time. */
async function newestVersions(
  reader: ChangeReader,
  { mount, secret, folder, beforeMs, limit }: LogQuestion,
): Promise<ReadonlyMap<number, readonly FoundVersion[]>> {
  const found = new Map<number, FoundVersion[]>();
  const hooks = mount.backend.changeLog?.versions;
  if (hooks === undefined) return found;
  const storage = reader.scope.services.mounts.walked(reader.scope.tx, mount);
  let sinceMs = 0;
  let last: { readonly name: string; readonly isShown: boolean } | undefined;
  const add = (name: string, version: number, createdMs: number): void => {
    if (last?.name !== name) last = { name, isShown: reader.shows(mount, name) };
    if (!last.isShown) return;
    found.getOrInsert(createdMs, []).push({ name, version });
    if (found.size <= 2 * (limit + 1)) return;
    const times = [...found.keys()].sort((a, b) => b - a);
    sinceMs = times[limit] ?? 0;
    for (const timeMs of times.slice(limit + 1)) found.delete(timeMs);
  };
  if (folder !== undefined) await hooks.survey({ storage, folder, beforeMs, sinceMs: () => sinceMs, add });
  if (secret !== undefined) {
    for (const [version, createdMs] of hooks.timesOf(storage, secret))
      if (createdMs < beforeMs && createdMs >= sinceMs) add(secret, version, createdMs);
  }
  return found;
}

/** Merges the indexes that may list a change of the place, also under its former paths. `nextMs` is -1 at the end. */
async function rowsOf(reader: ChangeReader, { mount, secret, folder, beforeMs }: LogQuestion) {
  const { services, tx } = reader.scope;
  const { rows } = services.identities;
  const paths = [secret, folder].flatMap((name) => (name === undefined ? [] : valuesPath(mount, name)));
  const places = await formerPaths(rows, tx, paths);
  const streams: { readonly ids: AsyncGenerator<string>; next: string | undefined }[] = [];
  const advanced = async (ids: AsyncGenerator<string>): Promise<string | undefined> => (await ids.next()).value;
  for (const index of new Set([WIDE_INDEX, ...places.flatMap((path) => indexesAround(path).at(-1) ?? [])])) {
    const ids = changesIn(rows.view(tx), index, beforeMs);
    streams.push({ ids, next: await advanced(ids) });
  }
  return {
    nextMs: (): number => streams.reduce((ms, { next }) => (next ? Math.max(ms, timeOfChange(next)) : ms), -1),
    async take(timeMs: number): Promise<ReadonlySet<string>> {
      const taken = new Set<string>();
      for (const stream of streams) {
        for (; stream.next && timeOfChange(stream.next) === timeMs; stream.next = await advanced(stream.ids))
          taken.add(stream.next);
      }
      return taken;
    },
  };
}
