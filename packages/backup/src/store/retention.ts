/**
 * Removes the backups and the segments that a schedule no longer keeps. It touches only the files of its own timeline, so the
 * window keeps what it needs of ancestors, and a history that a restore has left behind stays restorable.
 */
import { asError } from "@strongroom/runtime";
import { listSegments, parseSegmentName, segmentFolder } from "../log/segment-name.ts";
import { listMarks, markFolder } from "../timelines/mark.ts";
import { NAME_SLACK_MS } from "../timelines/moment.ts";
import { listBackups, type StoredBackup } from "./backup-name.ts";
import type { BackupStore } from "./backup-store.ts";

interface Retention {
  readonly owner: string;
  /** The time of the newest verified backup. Newer files stay: another leader may not have verified them yet. */
  readonly verifiedMs: number;
  /**
   * The earliest moment that must stay restorable: later backups, the last one before it and the segments after that one
   * are kept. Undefined if the schedule keeps no log.
   */
  readonly windowFromMs?: number | undefined;
}

/** A key that may not delete would otherwise ask once more with each backup, for ever. */
const REFUSALS_MAX = 20;
const REMOVALS_AT_ONCE = 16;

/** Removes the oldest first, and goes on after a refusal. Returns the first error's message, or "". Never rejects. */
export async function removeOldBackups(
  store: BackupStore,
  retention: Retention & { readonly retain: number },
  signal: AbortSignal,
): Promise<string> {
  const errors: unknown[] = [];
  const note = (error: unknown): [] => {
    errors.push(error);
    return [];
  };
  const known = await knownBackups(store, retention, signal).catch(note);
  const baseMs = baseOf(known, retention)?.timeMs ?? 0;
  for (const { name, timeMs } of known.slice(retention.retain).reverse()) {
    if (errors.length < REFUSALS_MAX && timeMs < baseMs) await store.remove(name, signal).catch(note);
  }
  return errors.length === 0 ? "" : asError(errors[0]).message;
}

/**
 * Removes the segments before the window, or without a window all segments and marks. It stops at a refusal, and when `mayGoOn`
 * says so. Returns the error's message, or "". Never rejects.
 */
export async function removeOldLog(
  store: BackupStore,
  retention: Retention & { readonly mayGoOn: () => Promise<boolean> },
  signal: AbortSignal,
): Promise<string> {
  const { owner, windowFromMs, mayGoOn } = retention;
  const removeAll = async (folder: BackupStore, names: readonly string[]): Promise<boolean> => {
    if (!(await mayGoOn())) return false;
    const results = await Promise.allSettled(names.map((name) => folder.remove(name, signal)));
    for (const result of results) if (result.status === "rejected") throw result.reason;
    return true;
  };
  try {
    const base = baseOf(await knownBackups(store, retention, signal), retention);
    if (base === undefined) return "";
    const beforeMs = windowFromMs === undefined ? Number.POSITIVE_INFINITY : base.timeMs - NAME_SLACK_MS;
    const [segments, marks] = [segmentFolder(store, owner), markFolder(store, owner)];
    // A mark beyond the remaining segments would look like a loss.
    if (windowFromMs === undefined && !(await removeAll(marks, await listMarks(marks, signal)))) return "";
    for await (const names of batchesBefore(segments, beforeMs, signal))
      if (!(await removeAll(segments, names))) return "";
    // Only a folder has remains, because a segment goes to a bucket in one request unless an entry is huge.
    const isOld = (name: string): boolean => (parseSegmentName(name)?.toMs ?? beforeMs) < beforeMs;
    await segments.removeUnfinished(isOld, signal).catch(() => {});
    return "";
  } catch (error) {
    return asError(error).message;
  }
}

/** The schedule's backups up to the verified one, the newest first. None if that is not among them, as in an earlier folder. */
async function knownBackups(
  store: BackupStore,
  { owner, verifiedMs }: Retention,
  signal: AbortSignal,
): Promise<StoredBackup[]> {
  const own = (await listBackups(store, "", signal)).filter(
    (file) => file.owner === owner && file.timeMs <= verifiedMs,
  );
  return own[0]?.timeMs === verifiedMs ? own : [];
}

/** The backup with which the window begins. */
function baseOf(known: readonly StoredBackup[], { windowFromMs, verifiedMs }: Retention): StoredBackup | undefined {
  return known.find(({ timeMs }) => timeMs <= (windowFromMs ?? verifiedMs)) ?? known.at(-1);
}

async function* batchesBefore(folder: BackupStore, beforeMs: number, signal: AbortSignal): AsyncGenerator<string[]> {
  let names: string[] = [];
  for await (const { name, toMs } of listSegments(folder, 0, signal)) {
    if (toMs >= beforeMs) break;
    if (names.push(name) < REMOVALS_AT_ONCE) continue;
    yield names;
    names = [];
  }
  yield names;
}
