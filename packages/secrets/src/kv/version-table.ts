/**
 * The state of each version that a secret still has: always a contiguous range that ends at the current version. Stored
 * as the bytes of its row, 13 for each version (created u48, deleted u48, flags u8), so that a read decodes only the
 * one it needs.
 */
import { assert, ByteReader, copyBytes } from "@strongroom/runtime";

export interface VersionMetadata {
  /** Log time, milliseconds since 1970. */
  readonly createdMs: number;
  /** The time of deletion, possibly in the future. 0: never. */
  readonly deletedMs: number;
  /** True if its data was removed permanently. */
  readonly destroyed: boolean;
}

const RECORD_BYTES = 13;
const DESTROYED = 1;
const U32 = 2 ** 32;

/** Immutable. */
export class VersionTable {
  static readonly EMPTY: VersionTable = new VersionTable(1, new Uint8Array(0));

  /** The lowest version in the table, or the next one if it is empty. */
  readonly first: number;
  /** The row's bytes, which must not be changed. */
  readonly records: Uint8Array;

  constructor(first: number, records: Uint8Array) {
    assert(records.length % RECORD_BYTES === 0, "a table of versions ends inside a record");
    this.first = first;
    this.records = records;
  }

  static ending(last: number, records: Uint8Array): VersionTable {
    return new VersionTable(last - records.length / RECORD_BYTES + 1, records);
  }

  get count(): number {
    return this.records.length / RECORD_BYTES;
  }

  /** Ascending. */
  versions(): number[] {
    return Array.from({ length: this.count }, (_, i) => this.first + i);
  }

  get(version: number): VersionMetadata | undefined {
    if (version < this.first || version >= this.first + this.count) return undefined;
    const reader = new ByteReader(this.records, (version - this.first) * RECORD_BYTES);
    return { createdMs: reader.u48(), deletedMs: reader.u48(), destroyed: (reader.u8() & DESTROYED) !== 0 };
  }

  /** The table with `changes`, whose versions must all exist. */
  with(changes: ReadonlyMap<number, VersionMetadata>): VersionTable {
    const records = copyBytes(this.records);
    for (const [version, metadata] of changes) {
      assert(this.get(version) !== undefined, "a version that is not in the table cannot change");
      writeRecord(records, (version - this.first) * RECORD_BYTES, metadata);
    }
    return new VersionTable(this.first, records);
  }

  /** The table with `metadata` as the next version, and without versions below `from`. */
  append(metadata: VersionMetadata, from: number = this.first): VersionTable {
    const dropped = Math.min(Math.max(from - this.first, 0), this.count);
    const kept = this.records.subarray(dropped * RECORD_BYTES);
    const records = new Uint8Array(kept.length + RECORD_BYTES);
    records.set(kept);
    writeRecord(records, kept.length, metadata);
    return new VersionTable(this.first + dropped, records);
  }
}

function writeRecord(records: Uint8Array, at: number, metadata: VersionMetadata): void {
  writeU48(records, at, metadata.createdMs);
  writeU48(records, at + 6, metadata.deletedMs);
  records[at + 12] = metadata.destroyed ? DESTROYED : 0;
}

/**
 * Writes in place, because a `ByteWriter` would allocate a buffer for each record. Truncates fractions, as the writer
 * does.
 */
function writeU48(bytes: Uint8Array, at: number, value: number): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, 6);
  view.setUint16(0, Math.floor(value / U32));
  view.setUint32(2, value % U32);
}
