/**
 * Turns a store, a timeline and a time on the wall into the files that lead to that state, or refuses. A state counts as
 * reached only with proof: a later entry, or a mark. The end of the files proves nothing.
 */
import { present, StrongroomError } from "@strongroom/runtime";
import { isSamePosition, type LogPosition } from "../log/log-position.ts";
import { listSegments, segmentFolder } from "../log/segment-name.ts";
import type { StoredBackup } from "../store/backup-name.ts";
import type { BackupStore } from "../store/backup-store.ts";
import { type Archive, type BackupHeader, lineOf, type Series, type Timeline } from "./archive.ts";
import { type ClockHistory, logTimeOf, RIGHT_CLOCKS, wallTimeOf } from "./clock-history.ts";
import { isoTime, MomentRefusedError } from "./moment-refused.ts";
import { FileDamagedError } from "./signed-file.ts";
import { chooseTimeline, type TimelineChoice } from "./timeline-choice.ts";
import type { Branch } from "./timeline-record.ts";

export interface MomentRequest {
  /** Default: the timeline that has replaced all others. */
  readonly timeline?: string | undefined;
  /** A time on the wall. Default: the newest moment. */
  readonly untilMs?: number | undefined;
  readonly nowMs: number;
  /** The name of the backup to begin with. Default: the newest one before the moment. */
  readonly from?: string | undefined;
}

/** The part of a log that a replay needs. */
interface MomentLog {
  readonly folder: BackupStore;
  readonly segments: number;
  /** The replay must reach this index unless it meets an entry after the moment, and never passes it. */
  readonly lastIndex: number;
  /** The link of the chain there, if a mark is the proof. */
  readonly chain: Uint8Array | undefined;
}

export interface Moment extends TimelineChoice {
  readonly store: BackupStore;
  /** The name of the backup to begin with. */
  readonly backup: string;
  /** Undefined if the backup alone has the state. */
  readonly log: MomentLog | undefined;
  /** The state has every write up to this time on the wall, and no later one. */
  readonly atMs: number;
  /** The same moment in log time. */
  readonly logTimeMs: number;
  /** The history of the clocks in the timeline of the files, which may be an ancestor. */
  readonly clock: ClockHistory;
  /** True if the store has no later entry of the timeline. */
  readonly isNewest: boolean;
  /** True if a closing mark says that the cluster stopped with this state. */
  readonly isClosed: boolean;
}

/** How far a backup and one log after it lead. */
interface Reach {
  readonly log: MomentLog | undefined;
  /** In log time. Infinite if an entry after the limit was found. */
  readonly completeMs: number;
  readonly index: number;
  /** The log has later entries or marks that do not follow. */
  readonly hasGap: boolean;
  readonly isClosed: boolean;
}

interface Search {
  readonly archive: Archive;
  readonly request: MomentRequest;
  readonly signal: AbortSignal;
}

type Files = Omit<Moment, keyof TimelineChoice | "store">;

/** A backup's name has a worker's estimate of the log time, which may be slightly ahead of its entries. */
export const NAME_SLACK_MS = 2_000;

/** Throws `MomentRefusedError`, `BackupStoreError`, and `FileDamagedError` for the backup that the moment needs. */
export async function resolveMoment(archive: Archive, request: MomentRequest, signal: AbortSignal): Promise<Moment> {
  const choice = chooseTimeline(archive, request.timeline);
  const search = { archive, request, signal };
  const { untilMs, nowMs } = request;
  if (untilMs !== undefined && untilMs > nowMs) {
    const message = `${isoTime(untilMs)} is in the future: it is ${isoTime(nowMs)} now, and Z stands for UTC.`;
    throw new MomentRefusedError("future", message, (await newestOf(search, choice.timeline)).atMs);
  }
  const files = await (untilMs === undefined
    ? newestOf(search, choice.timeline)
    : along(search, choice.timeline, untilMs));
  return { ...choice, ...files, store: archive.store };
}

/** Reads a backup's beginning. Returns undefined if its state is of another timeline than its name says. */
export async function headerOfBackup(
  { store, reader }: Archive,
  { timeline, name }: { readonly timeline: Timeline; readonly name: string },
  signal: AbortSignal,
): Promise<BackupHeader | undefined> {
  const header = await reader.peek(store.read(name, signal)).catch((cause: unknown) => {
    if (!(cause instanceof StrongroomError) || cause.code !== "snapshot_damaged") throw cause;
    throw new FileDamagedError(`${cause.message} ${damagedBackupAdvice(store, name)}`, { cause });
  });
  return (header.timeline?.id ?? header.clusterId) === timeline.id ? header : undefined;
}

/** The operator has named only a folder, and so needs the file and the remedy. */
export function damagedBackupAdvice(store: BackupStore, name: string): string {
  return `If that does not help, move ${store.url(name)} out of its folder to use the other backups.`;
}

export function clockOf({ mark }: Timeline): ClockHistory {
  return mark?.clock ?? RIGHT_CLOCKS;
}

async function newestOf(search: Search, timeline: Timeline): Promise<Files> {
  const start = await backupBefore(search, timeline, {
    index: Number.POSITIVE_INFINITY,
    logTimeMs: Number.POSITIVE_INFINITY,
  });
  if (start === undefined) throw noBackup(search.archive, timeline);
  const clock = clockOf(timeline);
  const reach = await longestReach(search, timeline, { start: start.position, limitMs: Number.POSITIVE_INFINITY });
  // Marks know only the clocks up to their own time, and a schedule without a log has none.
  const isUnwatched = start.position.logTimeMs > clock.last.logMs;
  const atMs = isUnwatched && start.leadMs ? reach.completeMs - start.leadMs : wallTimeOf(clock, reach.completeMs);
  if (reach.hasGap || reach.index < (timeline.mark?.position.index ?? 0)) throw gapAfter(timeline, atMs);
  const { log, completeMs, isClosed } = reach;
  return { backup: start.name, log, atMs, logTimeMs: completeMs, clock, isNewest: true, isClosed };
}

/** The first timeline of the line that has a backup from before the time decides. */
async function along(search: Search, chosen: Timeline, untilMs: number): Promise<Files> {
  let shared: Branch = { index: Number.POSITIVE_INFINITY, logTimeMs: Number.POSITIVE_INFINITY };
  let earliest: { readonly timeline: Timeline; readonly backup: StoredBackup } | undefined;
  for (const timeline of lineOf(search.archive, chosen.id)) {
    const clock = clockOf(timeline);
    const limitMs = logTimeIn(timeline, untilMs);
    if (limitMs > shared.logTimeMs) throw afterBranch(chosen, { parent: timeline, shared, untilMs });
    const start = await backupBefore(search, timeline, { index: shared.index, logTimeMs: limitMs });
    if (start !== undefined) {
      const reach = await longestReach(search, timeline, { start: start.position, limitMs });
      if (limitMs > reach.completeMs) throw beyond(timeline, reach, untilMs);
      const isNewest = timeline === chosen && isAtEnd(timeline, { reach, start: start.name });
      const log = reach.log && withinBranch(reach.log, shared);
      const isClosed = isNewest && reach.isClosed;
      return { backup: start.name, log, atMs: untilMs, logTimeMs: limitMs, clock, isNewest, isClosed };
    }
    const oldest = timeline.backups.findLast(({ timeMs }) => timeMs <= shared.logTimeMs);
    if (oldest !== undefined) earliest = { timeline, backup: oldest };
    const { index = 0, logTimeMs = 0 } = timeline.parent ?? {};
    shared = { index: Math.min(index, shared.index), logTimeMs: Math.min(logTimeMs, shared.logTimeMs) };
  }
  if (earliest === undefined) throw noBackup(search.archive, chosen);
  const { timeline, backup } = earliest;
  const header = await headerOfBackup(search.archive, { timeline, name: backup.name }, search.signal);
  const firstMs = wallTimeOf(clockOf(timeline), header?.position.logTimeMs ?? backup.timeMs, "after");
  const message = `The timeline ${chosen.id} has no backup from before that time. Its earliest moment is ${isoTime(firstMs)}.`;
  throw new MomentRefusedError("too early", message);
}

function logTimeIn(timeline: Timeline, untilMs: number): number {
  const clock = clockOf(timeline);
  const found = logTimeOf(clock, untilMs);
  if (found.kind === "found") return found.logMs;
  const oldestMs = wallTimeOf(clock, timeline.backups.at(-1)?.timeMs ?? clock.last.logMs, "after");
  // The clocks of a timeline say nothing about the time before its backups.
  if (found.kind === "skipped" && untilMs < oldestMs) return 0;
  const what = found.kind === "skipped" ? "skipped" : "showed more than once";
  const message = `The cluster's clocks were set, and ${what} the time ${isoTime(untilMs)}.`;
  throw new MomentRefusedError("clock", message, found.lastGoodMs);
}

/** The newest backup that is not beyond `limit`. */
async function backupBefore(
  { archive, request, signal }: Search,
  timeline: Timeline,
  limit: Branch,
): Promise<(BackupHeader & { readonly name: string }) | undefined> {
  for (const { name, timeMs } of timeline.backups) {
    if (timeMs > limit.logTimeMs + NAME_SLACK_MS || name !== (request.from ?? name)) continue;
    const header = await headerOfBackup(archive, { timeline, name }, signal).catch((error: unknown) => {
      // A backup that is named after the moment is only a shortcut, so its damage must not cost the moment.
      if (timeMs <= limit.logTimeMs || !(error instanceof StrongroomError) || signal.aborted) throw error;
    });
    if (header === undefined) continue;
    const { logTimeMs, index } = header.position;
    if (logTimeMs <= limit.logTimeMs && index <= limit.index) return { ...header, name };
  }
  return undefined;
}

/** Several schedules of a timeline may share a folder, and each may have a log. */
async function longestReach(
  { archive, signal }: Search,
  { series }: Timeline,
  span: { readonly start: LogPosition; readonly limitMs: number },
): Promise<Reach> {
  const reaches: Reach[] = [];
  for (const each of series) reaches.push(await follow(archive.store, { series: each, ...span }, signal));
  const order = (a: Reach, b: Reach): number =>
    Number(a.completeMs > b.completeMs) - Number(a.completeMs < b.completeMs) || a.index - b.index;
  return present(reaches.sort(order).at(-1), "a timeline with a backup has a series");
}

/** Follows the names of the segments after a backup. The replay checks that the files are what their names say. */
async function follow(
  store: BackupStore,
  { series, start, limitMs }: { readonly series: Series; readonly start: LogPosition; readonly limitMs: number },
  signal: AbortSignal,
): Promise<Reach> {
  const folder = segmentFolder(store, series.owner);
  let [index, timeMs, segments, hasGap] = [start.index, start.logTimeMs, 0, false];
  const markHere = () =>
    series.mark?.position.index === index && (segments > 0 || isSamePosition(series.mark.position, start))
      ? series.mark
      : undefined;
  const logUntilHere = () =>
    segments === 0 ? undefined : { folder, segments, lastIndex: index, chain: markHere()?.position.chain };
  for await (const { firstIndex, lastIndex, toMs } of listSegments(folder, start.index, signal)) {
    if (lastIndex <= index) continue;
    // The segments after the newest mark are damaged, and a moment that the mark proves does not need them.
    if (limitMs <= (markHere()?.completeMs ?? 0))
      return { log: logUntilHere(), completeMs: Number.POSITIVE_INFINITY, index, hasGap: false, isClosed: false };
    // A long segment of a later leader may still close the gap.
    hasGap = firstIndex > index + 1;
    if (hasGap) continue;
    [index, timeMs, segments] = [lastIndex, toMs, segments + 1];
    if (toMs <= limitMs) continue;
    return {
      log: { folder, segments, lastIndex, chain: undefined },
      completeMs: Number.POSITIVE_INFINITY,
      index,
      hasGap,
      isClosed: false,
    };
  }
  const mark = markHere();
  return {
    log: logUntilHere(),
    completeMs: Math.max(timeMs, mark?.completeMs ?? 0),
    index,
    hasGap: hasGap || index < (series.mark?.position.index ?? 0),
    isClosed: mark?.isClosing ?? false,
  };
}

/** Entries of one millisecond may lie on both sides of a branch. */
function withinBranch(log: MomentLog, { index }: Branch): MomentLog {
  return log.lastIndex <= index ? log : { ...log, lastIndex: index, chain: undefined };
}

function isAtEnd({ mark, backups }: Timeline, { reach, start }: { reach: Reach; start: string }): boolean {
  const hasLaterBackup = backups[0]?.name !== start && (backups[0]?.timeMs ?? 0) > reach.completeMs;
  return Number.isFinite(reach.completeMs) && reach.index >= (mark?.position.index ?? 0) && !hasLaterBackup;
}

function noBackup({ store }: Archive, { id, parent }: Timeline): MomentRefusedError {
  const advice = parent === undefined ? "" : ` It has branched from ${parent.id}: give that as "timeline".`;
  return new MomentRefusedError("no backup", `The timeline ${id} has no backup in ${store.url("")}.${advice}`);
}

function gapAfter({ id }: Timeline, lastGoodMs: number): MomentRefusedError {
  const message = `The archived log of the timeline ${id} has a gap, so the writes after it cannot be replayed.`;
  return new MomentRefusedError("gap", message, lastGoodMs);
}

function beyond(timeline: Timeline, reach: Reach, untilMs: number): MomentRefusedError {
  const lastGoodMs = wallTimeOf(clockOf(timeline), reach.completeMs);
  if (reach.hasGap) return gapAfter(timeline, lastGoodMs);
  const lack = timeline.mark === undefined ? "it has backups, but no archived log" : "its archived log ends earlier";
  const message = `Nothing shows the state of the timeline ${timeline.id} at ${isoTime(untilMs)}: ${lack}.`;
  return new MomentRefusedError("incomplete", message, lastGoodMs);
}

function afterBranch(
  { id }: Timeline,
  { parent, shared, untilMs }: { readonly parent: Timeline; readonly shared: Branch; readonly untilMs: number },
): MomentRefusedError {
  const lastSharedMs = Math.min(wallTimeOf(clockOf(parent), shared.logTimeMs), parent.lastSeenMs);
  const message = `The timeline ${id} has no backup from before ${isoTime(untilMs)}, and had left ${parent.id} by then. For the writes that it left behind, give ${parent.id} as "timeline".`;
  return new MomentRefusedError("branch", message, shared.index === 0 ? undefined : lastSharedMs);
}
