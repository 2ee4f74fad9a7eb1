/** Removes the backups and the segments that a schedule no longer keeps. */
import { asError } from "@strongroom/runtime";
import { listSegments, parseSegmentName, segmentFolder } from "../log/segment-name.ts";
import { listBackups } from "./backup-name.ts";
import type { BackupStore } from "./backup-store.ts";

export interface Retention {
  readonly owner: string;
  readonly retain: number;
  /** The time of the newest verified backup. Newer files stay: another leader may not have verified them yet. */
  readonly verifiedMs: number;
  /**
   * The earliest moment that must stay restorable: later backups, the last one before it and the segments after that one
   * are kept. Infinity removes all segments. Without a value they are not looked at.
   */
  readonly windowFromMs?: number | undefined;
}

/** A key that may not delete would otherwise ask once more with each backup, for ever. */
const REFUSALS_MAX = 20;
/** A backup's name has a worker's estimate of the log time, which may be slightly ahead of its entries. */
const TIME_SLACK_MS = 2_000;

/** Removes the oldest first, and goes on after a refusal. Returns the first error's message, or "". Never rejects. */
export async function removeOldBackups(store: BackupStore, retention: Retention, signal: AbortSignal): Promise<string> {
  const { owner, retain, verifiedMs, windowFromMs } = retention;
  const errors: unknown[] = [];
  const note = (error: unknown): [] => {
    errors.push(error);
    return [];
  };
  const own = (await listBackups(store, "", signal).catch(note)).filter(
    (file) => file.owner === owner && file.timeMs <= verifiedMs,
  );
  // The verified backup may be in an earlier folder, or on the disk of another node.
  const known = own[0]?.timeMs === verifiedMs ? own : [];
  const base = known.find(({ timeMs }) => timeMs <= (windowFromMs ?? verifiedMs)) ?? known.at(-1);
  for (const { name, timeMs } of known.slice(retain).reverse()) {
    if (errors.length < REFUSALS_MAX && timeMs < (base?.timeMs ?? 0)) await store.remove(name, signal).catch(note);
  }
  if (base !== undefined && windowFromMs !== undefined) {
    const beforeMs = Number.isFinite(windowFromMs) ? base.timeMs - TIME_SLACK_MS : windowFromMs;
    await removeSegments(segmentFolder(store, owner), beforeMs, signal).catch(note);
  }
  return errors.length === 0 ? "" : asError(errors[0]).message;
}

/** Stops at a refusal, so that the remaining segments have no gap. */
async function removeSegments(folder: BackupStore, beforeMs: number, signal: AbortSignal): Promise<void> {
  for await (const { name, toMs } of listSegments(folder, 0, signal)) {
    if (toMs >= beforeMs) break;
    await folder.remove(name, signal);
  }
  // Only a folder has remains, because a segment goes to a bucket in one request unless an entry is huge.
  await folder
    .removeUnfinished((name) => (parseSegmentName(name)?.toMs ?? beforeMs) < beforeMs, signal)
    .catch(() => {});
}
