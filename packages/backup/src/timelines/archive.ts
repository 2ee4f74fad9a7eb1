/** Reads which timelines a store has, with their backups and how far each is complete. */
import { asError, StrongroomError } from "@strongroom/runtime";
import type { LogPosition } from "../log/log-position.ts";
import { segmentSignature } from "../log/segment.ts";
import { backupsAmong, type StoredBackup } from "../store/backup-name.ts";
import { type BackupStore, BackupStoreError } from "../store/backup-store.ts";
import { RIGHT_CLOCKS, wallTimeOf } from "./clock-history.ts";
import { compareMarks, type Mark } from "./mark.ts";
import { readNewestMark, readNewestSegment, type SeriesPlace } from "./series-end.ts";
import type { Signature, Signed } from "./signed-file.ts";
import { type OwnedRecord, parseRecordName, readRecord, type TimelineRecord } from "./timeline-record.ts";

/** What the beginning of a backup says about it. */
export interface BackupHeader {
  readonly position: LogPosition;
  /** How far the log time was ahead of the clocks on the wall. */
  readonly leadMs?: number;
  readonly clusterId: string;
  readonly barrierId: string;
  /** Undefined if the state has no row of its timeline, whose id is then the cluster's. */
  readonly timeline: TimelineRecord | undefined;
}

export interface ArchiveReader {
  /** Reads the beginning of a backup. Throws a `StrongroomError` if it is none. */
  peek(backup: AsyncIterable<Uint8Array>): Promise<BackupHeader>;
  /** A reader with keys ignores the files that fail it. Any other must have the signatures of its `Moment` verified. */
  verify?(signature: Signature): boolean;
}

/** The files of one schedule of one timeline. */
export interface Series {
  readonly owner: string;
  /** The newest comes first. */
  readonly backups: readonly StoredBackup[];
  /** The newest mark. A segment without one stands for a mark at its last entry. */
  readonly mark?: Signed<Mark> | undefined;
}

export interface Timeline extends TimelineRecord {
  /** The backups of all series, the newest first. */
  readonly backups: readonly StoredBackup[];
  readonly series: readonly Series[];
  /** The newest mark of all series. */
  readonly mark?: Signed<Mark> | undefined;
  /** The time on the wall of its last mark or backup. */
  readonly lastSeenMs: number;
  /** Those of the files that the members above come from. */
  readonly signatures: readonly Signature[];
}

/** Files whose timeline or end the store does not reveal. */
export interface UnreadableSeries extends Pick<Series, "owner" | "backups"> {
  readonly reason: string;
}

export interface Archive {
  readonly store: BackupStore;
  readonly reader: ArchiveReader;
  /** The one that got its role last comes first. */
  readonly timelines: readonly Timeline[];
  readonly unreadable: readonly UnreadableSeries[];
}

interface IdentifiedSeries extends Series {
  readonly record: TimelineRecord;
  readonly signatures: readonly Signature[];
}

const PEEKS_MAX = 3;

/** With `filePrefix`, reads only the series whose backups' names start with it. Throws `BackupStoreError` if the listing fails. */
export async function readArchive(
  store: BackupStore,
  reader: ArchiveReader,
  signal: AbortSignal,
  filePrefix = "",
): Promise<Archive> {
  const files = await store.list("", signal);
  const backups = Map.groupBy(backupsAmong(files.filter(({ name }) => name.startsWith(filePrefix))), (b) => b.owner);
  const records = Map.groupBy(files, ({ name }) => parseRecordName(name)?.owner);
  const owners = new Set([...backups.keys(), ...(filePrefix === "" ? records.keys() : [])]);
  const identified: IdentifiedSeries[] = [];
  const unreadable: UnreadableSeries[] = [];
  for (const owner of owners) {
    if (owner === undefined) continue;
    const own = { owner, backups: backups.get(owner) ?? [] };
    const recordNames = (records.get(owner) ?? []).map(({ name }) => name);
    try {
      identified.push(await identify({ store, reader, signal }, { ...own, recordNames }));
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof StrongroomError) || error.code === "sealed") throw error;
      unreadable.push({ ...own, reason: error.message });
    }
  }
  const timelines = [...Map.groupBy(identified, ({ record }) => record.id).values()].map(timelineOf);
  return { store, reader, timelines: timelines.sort((a, b) => b.sinceMs - a.sinceMs), unreadable };
}

/** Returns the timeline with this id, and then its ancestors as far as the store has them. */
export function lineOf({ timelines }: Pick<Archive, "timelines">, id: string): Timeline[] {
  const line: Timeline[] = [];
  const find = (wanted: string | undefined) => timelines.find((each) => each.id === wanted && !line.includes(each));
  for (let next = find(id); next !== undefined; next = find(next.parent?.id)) line.push(next);
  return line;
}

interface Reading extends Pick<Archive, "store" | "reader"> {
  readonly signal: AbortSignal;
}

/** Each file that names the timeline can stand in for the others: its record, its marks, and its backups. */
async function identify(
  reading: Reading,
  { owner, backups, recordNames }: Series & { readonly recordNames: readonly string[] },
): Promise<IdentifiedSeries> {
  const { store, reader, signal } = reading;
  const place: SeriesPlace = { store, owner, verify: (signature) => reader.verify?.(signature) ?? true };
  const { mark, stated } = await readEnd(place, signal);
  const faults = new Map<string, string>();
  for (const name of recordNames) {
    try {
      const owned = await readRecord(store, name, signal);
      if (place.verify(owned.signature)) stated.push(owned);
    } catch (error) {
      // A rule of the bucket may have moved an old record to cold storage.
      if (!(error instanceof StrongroomError)) throw error;
      faults.set(name, `${store.url(name)} cannot be used: ${error.message}`);
    }
  }
  const best = stated.find(({ record }) => record.role !== "copy") ?? stated[0];
  const record = best?.record ?? (backups.length > 0 ? await recordInBackups(reading, backups) : undefined);
  const mayBeReleased = [...faults.keys()].some((name) => parseRecordName(name)?.isCopy === false);
  if (record === undefined || (record.role === "copy" && mayBeReleased)) {
    throw new BackupStoreError([...faults.values()].join("; ") || `the record of ${owner} has a wrong signature`);
  }
  const signatures = [best?.signature, mark?.signature].filter((each) => each !== undefined);
  return { owner, backups, mark, record, signatures };
}

/** Returns the newest mark, and the marks that were read on the way. */
async function readEnd(
  place: SeriesPlace,
  signal: AbortSignal,
): Promise<Pick<Series, "mark"> & { readonly stated: Signed<OwnedRecord>[] }> {
  const marked = await readNewestMark(place, signal);
  const segment = await readNewestSegment(place, { index: marked?.position.index ?? 0 }, signal);
  const stated = [segment?.mark, marked].filter((each) => each !== undefined);
  if (segment === undefined) return { mark: marked, stated };
  const { after } = segment;
  const clock = marked?.clock ?? RIGHT_CLOCKS;
  const implied = { position: after, completeMs: after.logTimeMs, isClosing: false, clock };
  return { mark: segment.mark ?? { ...implied, signature: segmentSignature(segment) }, stated };
}

/** Release 0.7.0 wrote no record, so each of its clusters is a timeline without a parent, from its oldest backup on. */
async function recordInBackups(
  { store, reader, signal }: Reading,
  backups: Series["backups"],
): Promise<TimelineRecord> {
  let fault: unknown;
  for (const { name } of backups.slice(0, PEEKS_MAX)) {
    try {
      const { clusterId, barrierId, timeline } = await reader.peek(store.read(name, signal));
      const sinceMs = backups.at(-1)?.timeMs ?? 0;
      return timeline ?? { id: clusterId, clusterId, barrierId, role: "original", sinceMs };
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      fault ??= error;
    }
  }
  throw new BackupStoreError(`${store.url(backups[0]?.name ?? "")} cannot be used: ${asError(fault).message}`);
}

function timelineOf(all: readonly IdentifiedSeries[]): Timeline {
  const records = all.map(({ record }) => record).sort((a, b) => a.sinceMs - b.sinceMs);
  const record = (records.find(({ role }) => role !== "copy") ?? records[0]) as TimelineRecord;
  const backups = all.flatMap((series) => series.backups).sort((a, b) => b.timeMs - a.timeMs);
  const mark = all
    .flatMap((series) => series.mark ?? [])
    .sort(compareMarks)
    .at(-1);
  const lastLogMs = Math.max(mark?.completeMs ?? 0, backups[0]?.timeMs ?? 0);
  return {
    ...record,
    backups,
    series: all.map(({ owner, backups, mark }) => ({ owner, backups, mark })),
    mark,
    lastSeenMs: lastLogMs === 0 ? record.sinceMs : wallTimeOf(mark?.clock ?? RIGHT_CLOCKS, lastLogMs),
    signatures: all.flatMap(({ signatures }) => signatures),
  };
}
