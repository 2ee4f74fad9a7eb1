/** A segment of the archived log: a run of committed entries in one file. `docs/formats/segments.md` has every byte. */
import { crc32 } from "node:zlib";
import { ByteReader, ByteWriter, equalBytes, ShortInputError, StrongroomError, utf8 } from "@strongroom/runtime";

const ENTRY_TYPES = ["EntryNormal", "EntryConfChange", "EntryConfChangeV2"] as const;

/** An entry of Raft's log. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  readonly type: (typeof ENTRY_TYPES)[number];
  readonly data: Uint8Array;
}

/** The log after the entry at `index`. */
export interface LogPosition {
  readonly index: number;
  /** The link of the entry chain. */
  readonly chain: Uint8Array;
  readonly logTimeMs: number;
}

export interface SegmentHeader {
  /** 16 bytes, as in a saved snapshot. */
  readonly clusterId: Uint8Array;
  /** The position before the first entry. */
  readonly before: LogPosition;
  /** The position after the last entry. */
  readonly after: LogPosition;
}

export interface Segment extends SegmentHeader {
  /** A key that the keyring had at `before`, so that a restore that stops within the segment has it too. */
  readonly keyId: number;
  /** Covers `segmentMacInput`, with the purpose of snapshots. The chain ties the entries to it. */
  readonly mac: Uint8Array;
  /** At least one, without a gap. */
  readonly entries: readonly LogEntry[];
}

export class SegmentDamagedError extends StrongroomError {
  readonly code = "snapshot_damaged";
}

/** The largest entry has 16 MiB, and is alone in its segment. */
export const MAX_SEGMENT_BYTES: number = 17 * 1024 * 1024;

const MAGIC = Uint8Array.of(...utf8("SRSEGM"), 0, 1);
const MAC_CONTEXT = utf8("strongroom segment 1\0");
const ID_BYTES = 16;
const CHAIN_BYTES = 32;
const CRC_BYTES = 4;
const HEADER_ROOM = 256;
const ENTRY_HEADER_BYTES = 13;

export function segmentMacInput(header: SegmentHeader): Uint8Array {
  return writeHeader(new ByteWriter().raw(MAC_CONTEXT), header).finish();
}

export function encodeSegment(segment: Segment): Uint8Array {
  const room = segment.entries.reduce((sum, { data }) => sum + ENTRY_HEADER_BYTES + data.length, HEADER_ROOM);
  const writer = writeHeader(new ByteWriter(room).raw(MAGIC), segment).u32(segment.keyId).bytes(segment.mac);
  for (const { term, type, data } of segment.entries) writer.u64(term).u8(ENTRY_TYPES.indexOf(type)).bytes(data);
  return writer.u32(crc32(writer.view())).view();
}

/** Checks the form and the checksum, but neither chain nor MAC. The result has views into `file`. Throws `SegmentDamagedError`. */
export function decodeSegment(file: Uint8Array): Segment {
  if (file.length < MAGIC.length + CRC_BYTES || !equalBytes(file.subarray(0, MAGIC.length), MAGIC)) {
    throw new SegmentDamagedError("it is not a segment of a format that this software reads");
  }
  const content = file.subarray(0, -CRC_BYTES);
  if (new ByteReader(file, content.length).u32() !== crc32(content)) {
    throw new SegmentDamagedError("it is cut or damaged");
  }
  try {
    return readContent(new ByteReader(content, MAGIC.length));
  } catch (cause) {
    throw cause instanceof ShortInputError ? new SegmentDamagedError("it is malformed", { cause }) : cause;
  }
}

function writeHeader(writer: ByteWriter, { clusterId, before, after }: SegmentHeader): ByteWriter {
  writer.raw(clusterId);
  for (const { index, chain, logTimeMs } of [before, after]) writer.u64(index).raw(chain).u48(logTimeMs);
  return writer;
}

function readContent(reader: ByteReader): Segment {
  const position = (): LogPosition => ({
    index: reader.u64(),
    chain: reader.raw(CHAIN_BYTES),
    logTimeMs: reader.u48(),
  });
  const header = { clusterId: reader.raw(ID_BYTES), before: position(), after: position() };
  const [keyId, mac] = [reader.u32(), reader.bytes()];
  const entries: LogEntry[] = [];
  for (let index = header.before.index + 1; index <= header.after.index; index++) {
    const [term, type] = [reader.u64(), ENTRY_TYPES[reader.u8()]];
    if (type === undefined) throw new ShortInputError("an entry has an unknown type");
    entries.push({ index, term, type, data: reader.bytes() });
  }
  if (entries.length === 0 || reader.remaining > 0) throw new ShortInputError("its entries do not fill it");
  return { ...header, keyId, mac, entries };
}
