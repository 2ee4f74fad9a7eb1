/**
 * Ends the streams that a crash interrupted, before any worker of the new process writes. The end includes the size of
 * a torn line, so a tail that is missing later was removed, not lost.
 */
import type { Clock } from "@strongroom/runtime";
import { closeLine, NO_RECORD } from "./chain.ts";
import { controlRecord } from "./control-record.ts";
import type { AuditDisk } from "./disk.ts";
import { type SegmentName, segmentFile, segmentsOf } from "./names.ts";
import { segmentTail, streamHead } from "./tail.ts";

export interface RecoveredStream {
  readonly stream: string;
  /** The last whole record; 0 for none. */
  readonly seq: number;
  readonly tornBytes: number;
}

/** Ends all streams that have no end. No worker may be writing. Throws the disk's error. */
export function recoverStreams(disk: AuditDisk, clock: Clock): readonly RecoveredStream[] {
  const byStream = Map.groupBy(segmentsOf(disk.list()), ({ stream }) => stream);
  return [...byStream.values()].flatMap((segments) => recoverStream(disk, segments, clock) ?? []);
}

function recoverStream(disk: AuditDisk, segments: readonly SegmentName[], clock: Clock): RecoveredStream | undefined {
  const last = segments.at(-1);
  if (last === undefined) return undefined;
  const { tornBytes, midLine } = segmentTail(disk, last.name);
  const head = streamHead(disk, segments);
  if (head?.ended === true && tornBytes === 0) return undefined;
  const seq = head?.link.seq ?? 0;
  const time = new Date(Math.floor(clock.wallMs())).toISOString();
  const record = controlRecord(time, {
    event: "end",
    reason: "recovered",
    ...(tornBytes === 0 ? {} : { tornBytes }),
  });
  const line = closeLine(record, { seq: seq + 1, stream: last.stream, prev: head?.hash ?? NO_RECORD });
  // A compressed segment lacks its end only if it is damaged, or later ones are gone. It stays as it is, for `zstd -d`.
  const isCompressed = disk.stat(last.name)?.compressedBytes !== undefined;
  const file = isCompressed ? disk.create(segmentFile(last.stream, last.segment + 1)) : disk.open(last.name);
  try {
    file.append(Buffer.from(`${midLine && !isCompressed ? "\n" : ""}${line}\n`));
    // Later streams refer to this record. If a power failure removed it, they would wrongly report this stream as
    // damaged.
    file.syncBlocking();
  } finally {
    file.close();
  }
  return { stream: last.stream, seq, tornBytes };
}
