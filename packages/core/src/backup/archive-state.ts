/**
 * What a schedule's row says about its archived log. The archive's end is not in it, because each write of the row would
 * need another segment. All times are in log time.
 */
import type { LogPosition, ReadBackProgress } from "@strongroom/backup";
import { fromHex, toHex } from "@strongroom/runtime";

export interface ArchiveState {
  /** The owner of the folder of segments. A restored cluster has another. */
  readonly owner: string;
  /** The position from which the leader ships. A backup sets it just before its snapshot, and a gap removes it. */
  readonly start?: { readonly index: number; readonly chain: string; readonly logTimeMs: number } | undefined;
  /** The oldest backup from which the segments have no gap. Absent until a backup follows the start. */
  readonly fromMs?: number | undefined;
  /** Set while entries wait too long for the store. The archive reaches `archivedMs` at least. */
  readonly behind?: { readonly sinceMs: number; readonly archivedMs: number; readonly error: string } | undefined;
  /** The last time for which entries were lost before they were archived. The next backup ends it. */
  readonly gap?: { readonly fromMs: number; readonly toMs?: number } | undefined;
  readonly readBack?: RecordedReadBack | undefined;
  /** The reason why the last attempt has left old segments in the store. */
  readonly removalError?: string;
}

/** The leader's last checkpoint of its read-back. */
export interface RecordedReadBack {
  readonly progress: ReadBackProgress;
  /** The length of the newest span that was read back. */
  readonly spanMs: number;
  readonly damage?: { readonly detail: string; readonly sinceMs: number } | undefined;
}

/** The members of a schedule that concern its archive. */
interface Archiving {
  readonly logWindowSeconds?: number | undefined;
  readonly archive?: ArchiveState | undefined;
  readonly removalError?: string;
  readonly verified?: { readonly startMs: number };
}

/** A store that is too slow for the log must not get one backup after the other. */
const GAP_BACKUP_PAUSE_MS = 60_000;

/** Undefined unless the schedule archives the log of this cluster. */
export function archiveOf({ logWindowSeconds, archive }: Archiving, owner: string): ArchiveState | undefined {
  return logWindowSeconds && archive?.owner === owner ? archive : undefined;
}

export function startAt({ index, chain, logTimeMs }: LogPosition): ArchiveState["start"] {
  return { index, chain: toHex(chain), logTimeMs };
}

export function positionOf(start: NonNullable<ArchiveState["start"]>): LogPosition {
  return { ...start, chain: fromHex(start.chain) };
}

/** The time up to which the row alone shows the log to be safe: by a report of a delay, by a backup, or by the archive's start. */
export function recordedEndMs({ archive, verified }: Archiving, start: { readonly logTimeMs: number }): number {
  if (archive?.behind !== undefined) return archive.behind.archivedMs;
  return verified === undefined ? start.logTimeMs : verified.startMs;
}

export function hasOpenGap({ gap }: ArchiveState): boolean {
  return gap !== undefined && gap.toMs === undefined;
}

/** The state after a verified backup that began at `startMs`, and after the archive's start. */
export function withBackup(archive: ArchiveState, startMs: number): ArchiveState {
  if (archive.gap === undefined || !hasOpenGap(archive)) return { ...archive, fromMs: archive.fromMs ?? startMs };
  return { ...archive, fromMs: startMs, gap: { ...archive.gap, toMs: startMs } };
}

/** The time at which the archive needs a backup to begin from; infinite if it has one. */
export function archiveDueMs(schedule: Archiving, nowMs: number): number {
  const { logWindowSeconds, archive, verified } = schedule;
  if (!logWindowSeconds) return Number.POSITIVE_INFINITY;
  if (archive?.fromMs === undefined) return nowMs;
  return hasOpenGap(archive)
    ? Math.max(nowMs, (verified?.startMs ?? 0) + GAP_BACKUP_PAUSE_MS)
    : Number.POSITIVE_INFINITY;
}

/** The earliest moment that retention must keep: the window's start, or that of what the status claims. Undefined without a log. */
export function keptFromMs({ logWindowSeconds, archive }: Archiving, nowMs: number): number | undefined {
  if (!logWindowSeconds) return undefined;
  const claimedMs = archive?.readBack?.spanMs ? archive.readBack.progress.baseMs : nowMs;
  return Math.min(nowMs - logWindowSeconds * 1000, claimedMs);
}

/** The reason why old backups or segments stay in the store, or "". */
export function removalErrorOf({ removalError, archive }: Archiving): string {
  return removalError || archive?.removalError || "";
}

/** The time since which writes are not archived, if they are not. */
export function behindSinceMs(archive: ArchiveState | undefined): number | undefined {
  return archive?.behind?.sinceMs ?? (archive && hasOpenGap(archive) ? archive.gap?.fromMs : undefined);
}
