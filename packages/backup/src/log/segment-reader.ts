/** Reads the archived log from an index on, in bounded memory. The caller verifies chain and MACs. */
import { equalBytes, StrongroomError } from "@strongroom/runtime";
import type { BackupStore } from "../store/backup-store.ts";
import { FileDamagedError } from "../timelines/signed-file.ts";
import { readWhole } from "../timelines/small-files.ts";
import { decodeSegment, MAX_SEGMENT_BYTES, type Segment } from "./segment.ts";
import { type ListedSegment, listSegments, segmentFileName } from "./segment-name.ts";

/** The archive has later entries, but no usable segment has the one after `lastGoodIndex`. */
export class ArchiveBrokenError extends StrongroomError {
  readonly code = "snapshot_damaged";
  readonly lastGoodIndex: number;

  constructor(lastGoodIndex: number, reason: string) {
    super(reason);
    this.lastGoodIndex = lastGoodIndex;
  }
}

export interface ReadFrom {
  readonly clusterId: Uint8Array;
  /** The last entry that the reader has. */
  readonly index: number;
}

export type NamedSegment = Segment & { readonly name: string };

/** A bucket takes longer to answer than a small segment takes to apply. */
const READ_AHEAD = 6;

/**
 * Yields segments that together have every entry after `from.index`, up to the archive's end. Each has the next entry,
 * and may begin before it. An unusable segment is passed over if others have its entries. Throws `ArchiveBrokenError`
 * only when the caller asks for an entry that is lost, and `BackupStoreError` if the store fails.
 */
export async function* readSegments(
  folder: BackupStore,
  from: ReadFrom,
  signal: AbortSignal,
): AsyncGenerator<NamedSegment> {
  const faults = new Map<string, string>();
  let { index } = from;
  for (let isDone = false; !isDone; ) {
    const ended = new AbortController();
    const both = AbortSignal.any([signal, ended.signal]);
    const read = (listed: ListedSegment) =>
      readSegment(folder, { name: listed.name, clusterId: from.clusterId }, both).catch((error: unknown) => {
        if (!(error instanceof FileDamagedError)) throw error;
        faults.set(listed.name, error.message);
      });
    try {
      isDone = true;
      for await (const segment of readAhead(succession(folder, index, faults, both), read)) {
        isDone = segment !== undefined;
        if (segment === undefined) break;
        index = segment.after.index;
        yield segment;
      }
    } finally {
      ended.abort();
    }
  }
}

/** Throws `FileDamagedError` unless the file is whole, of the cluster, and what its name says. */
export async function readSegment(
  folder: BackupStore,
  { name, clusterId }: { readonly name: string; readonly clusterId?: Uint8Array | undefined },
  signal: AbortSignal,
): Promise<NamedSegment> {
  const segment = decodeSegment(await readWhole(folder, { name, maxBytes: MAX_SEGMENT_BYTES }, signal));
  if (clusterId && !equalBytes(segment.clusterId, clusterId)) throw new FileDamagedError("it is from another cluster");
  if (segmentFileName(segment) !== name) throw new FileDamagedError("it has other entries than its name says");
  return { ...segment, name };
}

/** The listed segments that follow each other from `index` on, without those in `faults`. */
async function* succession(
  folder: BackupStore,
  index: number,
  faults: ReadonlyMap<string, string>,
  signal: AbortSignal,
): AsyncGenerator<ListedSegment> {
  let reached = index;
  let obstacle: string | undefined;
  for await (const listed of listSegments(folder, index, signal)) {
    if (listed.lastIndex <= reached) continue;
    const fault = faults.get(listed.name);
    if (listed.firstIndex > reached + 1) {
      obstacle ??= `no segment in ${folder.url("")} has the entries ${reached + 1} to ${listed.firstIndex - 1}`;
    } else if (fault !== undefined) {
      obstacle ??= `the segment ${folder.url(listed.name)} cannot be used: ${fault}`;
    } else {
      [reached, obstacle] = [listed.lastIndex, undefined];
      yield listed;
    }
  }
  if (obstacle !== undefined) throw new ArchiveBrokenError(reached, obstacle);
}

/** Maps several items at a time. Results and errors come in the order of the items. */
async function* readAhead<Item, Result>(
  items: AsyncIterable<Item>,
  read: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const queue: Promise<Result>[] = [];
  const enqueue = (result: Promise<Result>): void => {
    // The caller may stop before it reaches this one.
    result.catch(() => {});
    queue.push(result);
  };
  const iterator = items[Symbol.asyncIterator]();
  try {
    for (let hasMore = true; ; ) {
      while (hasMore && queue.length < READ_AHEAD) {
        const next = await iterator.next().catch((error: unknown) => enqueue(Promise.reject(error)));
        if (next === undefined || next.done === true) hasMore = false;
        else enqueue(read(next.value));
      }
      const first = queue.shift();
      if (first === undefined) return;
      yield await first;
    }
  } finally {
    await iterator.return?.();
  }
}
