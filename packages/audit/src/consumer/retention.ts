/**
 * Deletes old segments. A segment goes when it is older than `maxAgeMs` and every device has it. Above `maxBytes`
 * segments go in any case, because a full disk stops the node: the oldest of the party that is furthest above its share.
 * The shared streams may keep half, and the owners of surplus streams equal parts of the rest (ADR 42). A disk with
 * little room lowers that size. A record in the stream names what a device had not received.
 */
import type { Clock } from "@strongroom/runtime";
import type { SaltSource } from "../salt.ts";
import { markExpired } from "../signing/expiry-marker.ts";
import { MAX_HEADS } from "../signing/heads.ts";
import { parseLink } from "../stream/chain.ts";
import type { ControlEvent } from "../stream/control-record.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { type SegmentName, segmentsOf } from "../stream/names.ts";
import { markOwner, ownerMarkers, REFUSED_OWNER, streamOwners } from "../stream/owners.ts";
import { segmentTail } from "../stream/tail.ts";
import type { DeviceStatus } from "./device-consumer.ts";

export interface RetentionOptions {
  readonly maxBytes: number;
  readonly maxAgeMs: number;
}

/** The sizes of all segments together for which the disk has room. */
export interface RoomLimits {
  /** Above this size, segments go that all devices have. */
  readonly deliveredBytes: number;
  readonly maxBytes: number;
}

export interface RetentionResult {
  /** The records that were deleted before the named devices had them. */
  readonly dropped: readonly { readonly records: number; readonly devices: readonly string[] }[];
  /** The bytes that were deleted only because the disk had no room. */
  readonly earlyBytes: number;
  /** The last write of the newest segment that `maxBytes` has taken, other than one of refusals; 0 for none. */
  readonly cutUntilMs: number;
}

/** A device as far as retention is concerned. */
export interface RetentionConsumer {
  /** `changedMs`: the time of the segment's last write. */
  hasConsumed(segment: SegmentName, bytes: number, changedMs: number): boolean;
  settledSeq(stream: string): number;
  status(): Pick<DeviceStatus, "path">;
}

interface Candidate extends SegmentName {
  readonly bytes: number;
  /** The size on the disk, which the limits count. */
  readonly storedBytes: number;
  readonly changedMs: number;
  /** True if it is the newest segment of its stream. */
  readonly isLast: boolean;
}

/** The segments of one owner's surplus streams, or those of the shared streams. */
interface Holding {
  readonly owner: string | undefined;
  bytes: number;
  /** The segments to which nothing more is written, the oldest first. */
  complete: readonly Candidate[];
}

/** The time that a worker may take between the marker of a stream and its first segment. */
const CREATION_MS = 60_000;
const FIRST_LINE_BYTES = 64 * 1024;

/** Runs one pass over all devices' `consumers`. */
export function enforceRetention(
  options: RetentionOptions,
  parts: {
    readonly disk: AuditDisk;
    readonly clock: Clock;
    readonly consumers: readonly RetentionConsumer[];
    readonly record: (event: ControlEvent) => void;
    /** The source of the key that signs expiry markers. Without it none are written. */
    readonly keys?: SaltSource | undefined;
    /** Returns the limits, or undefined while the disk has enough room. */
    readonly room?: (retainedBytes: number) => RoomLimits | undefined;
  },
): RetentionResult {
  const { disk, clock, consumers } = parts;
  const names = disk.list();
  const holdings = holdingsOf(disk, names);
  const laggingAt = (segment: Candidate): readonly RetentionConsumer[] =>
    consumers.filter((consumer) => !consumer.hasConsumed(segment, segment.bytes, segment.changedMs));
  const room = parts.room?.(bytesOf(holdings));
  const dropped: RetentionResult["dropped"][number][] = [];
  const removedMs: number[] = [];
  const remove = (holding: Holding, segment: Candidate): void => {
    const lagging = laggingAt(segment);
    if (lagging.length > 0) dropped.push(...recordDropped(parts, segment, lagging));
    removeSegment(disk, segment, { keys: parts.keys, owner: holding.owner, aside: room === undefined });
    holding.bytes -= segment.storedBytes;
    if (holding.owner !== REFUSED_OWNER) removedMs.push(segment.changedMs);
    holding.complete = holding.complete.filter((other) => other !== segment);
  };
  for (const holding of holdings) {
    for (const segment of holding.complete) {
      const isOld = clock.wallMs() - segment.changedMs > options.maxAgeMs;
      if (isOld && laggingAt(segment).length === 0) remove(holding, segment);
    }
  }
  const shrinkTo = (maxBytes: number, mayGo: (segment: Candidate) => boolean = () => true): void => {
    const next = (): Holding | undefined => aboveShare(holdings, maxBytes, mayGo);
    for (let over = next(); over?.complete[0]; over = next()) remove(over, over.complete[0]);
  };
  const aged = removedMs.length;
  shrinkTo(options.maxBytes);
  const cutUntilMs = Math.max(0, ...removedMs.slice(aged));
  const retainedBytes = bytesOf(holdings);
  if (room !== undefined) {
    if (consumers.length > 0) shrinkTo(room.deliveredBytes, (segment) => laggingAt(segment).length === 0);
    shrinkTo(room.maxBytes);
  }
  removeSpentMarkers(disk, names, clock);
  return { dropped, cutUntilMs, earlyBytes: retainedBytes - bytesOf(holdings) };
}

function bytesOf(holdings: readonly Holding[]): number {
  return holdings.reduce((sum, { bytes }) => sum + bytes, 0);
}

function holdingsOf(disk: AuditDisk, names: readonly string[]): readonly Holding[] {
  const owners = streamOwners(names);
  const segments = segmentsOf(names).flatMap((segment, index, all): Candidate[] => {
    const stat = disk.stat(segment.name);
    if (stat === undefined) return [];
    return [
      {
        ...segment,
        ...stat,
        storedBytes: stat.compressedBytes ?? stat.bytes,
        isLast: all[index + 1]?.stream !== segment.stream,
      },
    ];
  });
  return [...Map.groupBy(segments, ({ stream }) => owners.get(stream))].map(([owner, own]) => ({
    owner,
    bytes: own.reduce((sum, { storedBytes }) => sum + storedBytes, 0),
    complete: own
      .filter(({ name, isLast }) => !isLast || segmentTail(disk, name).head?.ended === true)
      .sort((a, b) => a.changedMs - b.changedMs),
  }));
}

/** While the files are too large: the largest holding that is above its share and whose oldest segment may go. */
function aboveShare(
  holdings: readonly Holding[],
  maxBytes: number,
  mayGo: (segment: Candidate) => boolean,
): Holding | undefined {
  if (bytesOf(holdings) <= maxBytes) return undefined;
  const sharedBytes = Math.min(maxBytes / 2, holdings.find(({ owner }) => owner === undefined)?.bytes ?? 0);
  const owners = holdings.filter(({ owner, bytes }) => owner !== undefined && bytes > 0).length;
  const excess = ({ owner, bytes }: Holding): number =>
    bytes - (owner === undefined ? sharedBytes : (maxBytes - sharedBytes) / owners);
  return holdings
    .filter((holding) => holding.complete[0] !== undefined && excess(holding) > 0 && mayGo(holding.complete[0]))
    .sort((a, b) => excess(b) - excess(a))[0];
}

/** The markers come first, so that a crash leaves no unexplained gap. On a full disk they may have to come second. */
function removeSegment(
  disk: AuditDisk,
  { name, stream, isLast, changedMs }: Candidate,
  {
    keys,
    owner,
    aside,
  }: { readonly keys: SaltSource | undefined; readonly owner: string | undefined; readonly aside: boolean },
): void {
  const toSeq = segmentTail(disk, name).head?.link.seq;
  const mark = (): void => {
    if (keys !== undefined && toSeq !== undefined) markExpired(disk, keys, { stream, toSeq });
    if (owner !== undefined && isLast) markOwner(disk, { stream, owner, untilMs: changedMs });
  };
  try {
    mark();
    disk.remove(name, { aside });
  } catch (error) {
    if (keys?.sealed === true) throw error;
    disk.remove(name);
    mark();
  }
}

/** Keeps the markers of streams that exist or are just being created, and of the newest deleted ones. */
function removeSpentMarkers(disk: AuditDisk, names: readonly string[], clock: Clock): void {
  const streams = new Set(segmentsOf(names).map(({ stream }) => stream));
  const spent = ownerMarkers(names).filter(({ stream }) => !streams.has(stream));
  const isSettled = (name: string): boolean => clock.wallMs() - (disk.stat(name)?.changedMs ?? 0) > CREATION_MS;
  for (const { name, untilMs } of spent) if (untilMs === undefined && isSettled(name)) disk.remove(name);
  for (const { name } of spent.filter(({ untilMs }) => untilMs !== undefined).slice(0, -MAX_HEADS)) disk.remove(name);
}

function recordDropped(
  { disk, record }: { readonly disk: AuditDisk; readonly record: (event: ControlEvent) => void },
  segment: Candidate,
  lagging: readonly RetentionConsumer[],
): RetentionResult["dropped"] {
  const last = segmentTail(disk, segment.name).head?.link.seq;
  if (last === undefined) return [];
  const first = firstSeq(disk, segment.name) ?? last;
  const from = Math.max(first, Math.min(...lagging.map((consumer) => consumer.settledSeq(segment.stream))) + 1);
  const devices = lagging.map((consumer) => consumer.status().path);
  record({ event: "dropped", stream: segment.stream, fromSeq: from, toSeq: last, devices });
  return [{ records: last - from + 1, devices }];
}

/** Returns the number of the first record of the segment `name`. */
export function firstSeq(disk: AuditDisk, name: string): number | undefined {
  for (let length = FIRST_LINE_BYTES; ; length *= 2) {
    const bytes = Buffer.from(disk.read(name, 0, length));
    const end = bytes.indexOf(0x0a);
    if (end >= 0) return parseLink(bytes.toString("utf8", 0, end))?.seq;
    if (bytes.length < length) return undefined;
  }
}
