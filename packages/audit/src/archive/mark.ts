/** A mark lists what one member has archived, and says up to which time that is all (docs/formats/audit-archive.md). */
import type { ExpiredRecords } from "../search/expiry.ts";
import {
  type ArchiveStore,
  DamagedObjectError,
  fetchObject,
  parseObjectName,
  type StoredObject,
  unpackObject,
} from "./objects.ts";

/** Whole lines of a segment. They begin at the end of the previous piece. */
export interface Piece extends StoredObject {
  /** The offset in the segment after the last line. */
  readonly end: number;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly lastSeq: number;
  /** Stands for the last bytes, which have the hash of the previous record. */
  readonly digest: string;
}

export interface ArchivedSegment {
  /** The name of the segment's file on its node. */
  readonly name: string;
  readonly pieces: readonly Piece[];
  readonly index?: StoredObject;
}

/** A member that the writer of a mark has seen in its cluster. */
export interface SeenMember {
  readonly id: string;
  readonly name: string;
  /** The last log time at which it was online and unsealed, or 0. */
  readonly unsealedMs: number;
  /** The time at which it was first found to have left. */
  readonly leftMs?: number;
}

/** A series that the node's directory does not continue, as after its disk was set back. */
export interface BrokenSeries {
  readonly series: string;
  /** The span whose records may be lost. It is empty if the series was closed. */
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Mark {
  readonly series: string;
  readonly clusterId: string;
  /** The time of the restore that has begun that cluster, or 0. */
  readonly restoredMs: number;
  readonly node: string;
  /** The pieces have each record that the node had at this time of its clock, and at this log time. */
  readonly untilMs: number;
  readonly untilLogMs: number;
  /** The node was stopped or sealed at that time. */
  readonly isClosed: boolean;
  /** The cluster was on hold, or a test copy. */
  readonly isCopy: boolean;
  readonly retentionMs: number;
  readonly members: readonly SeenMember[];
  readonly earlier: readonly BrokenSeries[];
  readonly expired: readonly ExpiredRecords[];
  /** The entries are sorted by stream, and then in their order. */
  readonly segments: readonly ArchivedSegment[];
}

export interface NamedMark {
  readonly name: string;
  readonly mark: Mark;
}

/** A reader may still use the previous mark, so that one stays with its files. */
export const MARKS_KEPT = 2;

export function memberOfSeries(series: string): string {
  return series.slice(0, series.indexOf("-"));
}

/** The files that a mark refers to. */
export function objectsOf({ segments }: Pick<Mark, "segments">): readonly StoredObject[] {
  return segments.flatMap<StoredObject>(({ pieces, index }) => (index === undefined ? pieces : [...pieces, index]));
}

/** Returns the names of the marks by series, the newest first. Throws the store's error. */
export async function listMarks(
  folder: ArchiveStore,
  prefix: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const names = (await folder.list(prefix, signal)).map(({ name }) => name);
  const marks = names.filter((name) => parseObjectName(name)?.kind === "mark");
  return Map.groupBy(marks.sort().reverse(), (name) => parseObjectName(name)?.series ?? "");
}

/**
 * Returns the first of a series' marks that is whole. An older one does not count as closed, because its member has gone on.
 * Throws the store's error.
 */
export async function newestMark(
  folder: ArchiveStore,
  names: readonly string[],
  { key, signal }: { readonly key: Uint8Array; readonly signal: AbortSignal },
): Promise<NamedMark | undefined> {
  for (const name of names.slice(0, MARKS_KEPT)) {
    try {
      const content = await unpackObject(name, await fetchObject(folder, name, signal), key);
      const mark = JSON.parse(content.toString()) as Mark;
      return { name, mark: name === names[0] ? mark : { ...mark, isClosed: false } };
    } catch (error) {
      if (!(error instanceof DamagedObjectError)) throw error;
    }
  }
  return undefined;
}

/** Returns the one of a member's marks that reaches furthest, and whose series no other has replaced. */
export function currentMark<T extends { readonly mark: Mark }>(marks: readonly T[]): T | undefined {
  const replaced = new Set(marks.flatMap(({ mark }) => mark.earlier.map(({ series }) => series)));
  const current = marks.filter(({ mark }) => !replaced.has(mark.series));
  return current.sort((a, b) => b.mark.untilLogMs - a.mark.untilLogMs)[0];
}
