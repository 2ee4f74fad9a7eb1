/** What a node reports about one of its streams, and how the cluster adds that to what it knows. */
import type { DeviceMark, EndMark, RecordMark, StreamHeads } from "./heads.ts";

export interface HeadUpdate {
  readonly stream: string;
  readonly head?: RecordMark;
  /** `firstSeq` is the oldest record that is still on the disk. */
  readonly end?: EndMark & { readonly firstSeq: number };
  readonly device?: DeviceMark;
}

/** A stream keeps the marks of this number of devices, which is as many as can be enabled at once. */
const MAX_DEVICES = 64;

/**
 * Applies `update`. Positions only advance and an end is final, so files that were changed while the node was down
 * cannot replace what the cluster knows.
 */
export function updatedHeads(known: StreamHeads, { head, end, device }: HeadUpdate): StreamHeads {
  // A stream from before the signing of records has no marker for its deleted start.
  const unseen = end !== undefined && known.head === undefined && known.end === undefined;
  return {
    ...known,
    ...(head !== undefined && head.seq > (known.head?.seq ?? 0) && { head: { seq: head.seq, hash: head.hash } }),
    ...(end !== undefined &&
      known.end === undefined && { end: { seq: end.seq, hash: end.hash, recovered: end.recovered } }),
    expired_seq: unseen ? end.firstSeq - 1 : known.expired_seq,
    devices: device === undefined ? known.devices : withMark(known.devices, device),
  };
}

function withMark(marks: readonly DeviceMark[], mark: DeviceMark): readonly DeviceMark[] {
  const at = marks.findIndex(({ device, file }) => device === mark.device && file === mark.file);
  const before = marks[at];
  if (before === undefined) return [...marks, mark].slice(-MAX_DEVICES);
  const time = mark.time > before.time ? mark.time : before.time;
  return marks.with(at, { ...(mark.seq > before.seq ? mark : before), time, alters: before.alters || mark.alters });
}
