/** A segment of the archived log: a run of committed entries in one file. `docs/formats/segments.md` has every byte. */
import { crc32 } from "node:zlib";
import { type ByteReader, ByteWriter, copyBytes, equalBytes, ShortInputError, utf8 } from "@strongroom/runtime";
import { decodeMark, type OwnedMark } from "../timelines/mark.ts";
import { decodeChecked, FileDamagedError, type Signature, type Signed } from "../timelines/signed-file.ts";
import { isSamePosition, type LogPosition, readPosition, writePosition } from "./log-position.ts";

const ENTRY_TYPES = ["EntryNormal", "EntryConfChange", "EntryConfChangeV2"] as const;

/** An entry of Raft's log. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  readonly type: (typeof ENTRY_TYPES)[number];
  readonly data: Uint8Array;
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
  /** A mark at `after`. A segment of version 1 has none. */
  readonly mark?: Signed<OwnedMark> | undefined;
}

/** The largest entry has 16 MiB, and is alone in its segment. */
export const MAX_SEGMENT_BYTES: number = 17 * 1024 * 1024;

const MAGIC = Uint8Array.of(...utf8("SRSEGM"), 0);
const VERSION = { plain: 1, marked: 2 } as const;
const MAC_CONTEXT = utf8("strongroom segment 1\0");
const ID_BYTES = 16;
const HEADER_ROOM = 2048;
const ENTRY_HEADER_BYTES = 13;

export function segmentMacInput(header: SegmentHeader): Uint8Array {
  return writeHeader(new ByteWriter().raw(MAC_CONTEXT), header).finish();
}

export function segmentSignature(segment: Segment): Signature {
  return { keyId: segment.keyId, mac: segment.mac, message: segmentMacInput(segment) };
}

/** Without `markFile`, the segment has version 1. */
export function encodeSegment(segment: Omit<Segment, "mark">, markFile?: Uint8Array): Uint8Array {
  const room = segment.entries.reduce((sum, { data }) => sum + ENTRY_HEADER_BYTES + data.length, HEADER_ROOM);
  const writer = new ByteWriter(room).raw(MAGIC).u8(markFile === undefined ? VERSION.plain : VERSION.marked);
  writeHeader(writer, segment).u32(segment.keyId).bytes(segment.mac);
  if (markFile !== undefined) writer.bytes(markFile);
  for (const { term, type, data } of segment.entries) writer.u64(term).u8(ENTRY_TYPES.indexOf(type)).bytes(data);
  return writer.u32(crc32(writer.view())).view();
}

/** Checks the form and the checksum, but neither chain nor MAC. The result has views into `file`. Throws `FileDamagedError`. */
export function decodeSegment(file: Uint8Array): Segment {
  return decodeChecked(file, readContent);
}

function writeHeader(writer: ByteWriter, { clusterId, before, after }: SegmentHeader): ByteWriter {
  return writePosition(writePosition(writer.raw(clusterId), before), after);
}

function readContent(reader: ByteReader): Segment {
  const [magic, version] = [reader.raw(MAGIC.length), reader.u8()];
  if (!equalBytes(magic, MAGIC) || (version !== VERSION.plain && version !== VERSION.marked)) {
    throw new FileDamagedError("it is not a segment of a format that this software reads");
  }
  const header = { clusterId: reader.raw(ID_BYTES), before: readPosition(reader), after: readPosition(reader) };
  const [keyId, mac] = [reader.u32(), reader.bytes()];
  // The copy lets a mark outlive the segment's memory.
  const mark = version === VERSION.marked ? decodeMark(copyBytes(reader.bytes())) : undefined;
  if (mark && !isSamePosition(mark.position, header.after)) throw new ShortInputError("its mark is another's");
  const entries: LogEntry[] = [];
  for (let index = header.before.index + 1; index <= header.after.index; index++) {
    const [term, type] = [reader.u64(), ENTRY_TYPES[reader.u8()]];
    if (type === undefined) throw new ShortInputError("an entry has an unknown type");
    entries.push({ index, term, type, data: reader.bytes() });
  }
  if (entries.length === 0 || reader.remaining > 0) throw new ShortInputError("its entries do not fill it");
  return { ...header, keyId, mac, entries, ...(mark && { mark }) };
}
