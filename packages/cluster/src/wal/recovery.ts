/**
 * Reads a log at start, and distinguishes a crash from damage. A bad record may be the torn end of a write that was
 * never acknowledged, and is then removed. But if a later record says that the position of the bad one was already
 * durable when it was written, acknowledged data is lost, and the node must not continue.
 *
 * One gap remains: damage in the records written since the sync before the last one, which no later record confirms.
 */

import { EMPTY_HARD_STATE, RaftInvariantError } from "@strongroom/raft";
import { asError, assert, ShortInputError } from "@strongroom/runtime";
import { executeOperations } from "./operations.ts";
import { decodeEntries, decodeHardState, decodeHead, decodeInstalled } from "./payload.ts";
import { RECORD_TYPE, type RecordFrame, readRecord } from "./record.ts";
import { EMPTY_BASE, RecoveredLog, WalDamage } from "./recovered-log.ts";
import {
  encodeHeadRecord,
  makeSegment,
  NEXT_SEGMENT,
  SEGMENT_BYTES,
  segmentName,
  segmentSequences,
} from "./segment.ts";
import type { InstalledSnapshot, WalContents, WalIdentity, WalRecovery, WalSegment } from "./types.ts";
import type { WalDisk } from "./wal-disk.ts";
import { lengthBeforeZeros } from "./zeros.ts";

/** Creates the log of a new node. `installed` names its first generation, if that is not the initial one. */
export function createWal(
  disk: WalDisk,
  identity: WalIdentity,
  options: { readonly installed?: InstalledSnapshot; readonly segmentBytes?: number } = {},
): WalContents {
  const { installed } = options;
  const base = installed?.metadata ?? EMPTY_BASE;
  const head = encodeHeadRecord(
    {
      identity,
      sequence: 1,
      base: { index: base.index, term: base.term },
      hardState: { ...EMPTY_HARD_STATE, term: base.term, commit: base.index },
      installed,
    },
    { chain: 0, position: 0 },
  );
  disk.remove(NEXT_SEGMENT);
  const fileBytes = Math.max(options.segmentBytes ?? SEGMENT_BYTES, head.bytes.length);
  executeOperations(disk, makeSegment({ sequence: 1, head: head.bytes, zeroed: 0, fileBytes }));
  const recovery = recoverWal(disk);
  assert(recovery.status === "ok", "a new log is sound");
  return recovery;
}

/** Reads the log and removes the traces of a crash. Changes nothing if the log is damaged. Throws disk errors. */
export function recoverWal(disk: WalDisk): WalRecovery {
  const sequences = segmentSequences(disk.list());
  if (sequences.length === 0) return { status: "empty" };
  try {
    const scan = new Scan(disk);
    for (const sequence of sequences) scan.segment(sequence);
    return scan.finish();
  } catch (error) {
    if (error instanceof WalDamage) return { status: "damaged", reason: error.message };
    throw error;
  }
}

class Scan {
  readonly #disk: WalDisk;
  readonly #log = new RecoveredLog();
  readonly #segments: WalSegment[] = [];
  #name = "";
  #bytes: Uint8Array = new Uint8Array(0);
  #used = 0;
  #position = 0;
  #chain = 0;

  constructor(disk: WalDisk) {
    this.#disk = disk;
  }

  segment(sequence: number): void {
    const previous = this.#segments.at(-1);
    this.#name = segmentName(sequence);
    if (previous !== undefined && previous.sequence + 1 !== sequence) {
      throw new WalDamage(`${segmentName(previous.sequence + 1)} is missing before ${this.#name}`);
    }
    this.#bytes = this.#disk.read(this.#name);
    this.#used = 0;
    this.#head(sequence, previous === undefined);
    for (let record = this.#next(); record !== undefined; record = this.#next()) {
      const sound = record;
      this.#apply(sound, () => this.#body(sound));
    }
  }

  finish(): WalContents {
    const end = this.#used + lengthBeforeZeros(this.#bytes.subarray(this.#used));
    this.#refuseDamage(end);
    const tornBytes = this.#cutTornTail(end);
    this.#disk.remove(NEXT_SEGMENT);
    return {
      status: "ok",
      ...this.#log.contents(),
      tornBytes,
      resume: {
        segments: this.#segments,
        segmentBytes: this.#bytes.length,
        usedBytes: this.#used,
        position: this.#position,
        chain: this.#chain,
      },
    };
  }

  /** A segment gets its name only when its head is durable, so a crash never leaves a bad head. */
  #head(sequence: number, first: boolean): void {
    const record = readRecord(this.#bytes, 0);
    if (record === undefined || record.type !== RECORD_TYPE.head) throw this.#damage("its head is unreadable");
    if (first) this.#position = record.position;
    else if (record.position !== this.#position || record.chain !== this.#chain) {
      throw this.#damage("it does not continue the previous segment, whose end is unreadable");
    }
    this.#apply(record, () => {
      const head = decodeHead(record.payload);
      if (head.sequence !== sequence) throw new WalDamage("its head belongs to another segment");
      this.#log.head(head);
    });
    this.#segments.push({ sequence, firstIndex: this.#log.lastIndex + 1 });
  }

  /** The next record in this segment that continues the chain. */
  #next(): RecordFrame | undefined {
    const record = readRecord(this.#bytes, this.#used);
    if (record === undefined || record.type === RECORD_TYPE.head) return undefined;
    return record.position === this.#position && record.chain === this.#chain ? record : undefined;
  }

  #apply(record: RecordFrame, body: () => void): void {
    try {
      body();
    } catch (error) {
      // The checksum is correct, so these bytes were written like this: no crash causes that.
      const bad = error instanceof ShortInputError || error instanceof TypeError || error instanceof RaftInvariantError;
      if (!bad && !(error instanceof WalDamage)) throw error;
      throw this.#damage(asError(error).message);
    }
    this.#used += record.bytes;
    this.#position += record.bytes;
    this.#chain = record.crc;
  }

  #body(record: RecordFrame): void {
    switch (record.type) {
      case RECORD_TYPE.head:
        throw new WalDamage("there is a head inside a segment");
      case RECORD_TYPE.entries:
        this.#log.group(decodeEntries(record.payload));
        break;
      case RECORD_TYPE.hardState:
        this.#log.state(decodeHardState(record.payload));
        break;
      case RECORD_TYPE.installed:
        this.#log.install(decodeInstalled(record.payload));
        break;
    }
  }

  /** Records behind the end were written before the crash, in whatever order they reached the disk. */
  #refuseDamage(end: number): void {
    for (let at = this.#used; at < end; at += 8) {
      const record = readRecord(this.#bytes, at);
      if (record !== undefined && record.synced > this.#position) {
        throw this.#damage(`a record is unreadable although the log was synced up to ${record.synced} later`);
      }
    }
  }

  #cutTornTail(end: number): number {
    const bytes = end - this.#used;
    if (bytes > 0) executeOperations(this.#disk, [{ type: "zero", name: this.#name, offset: this.#used, bytes }]);
    // Needed even without a torn tail: the data may never have been synced, and is relied on from now on.
    this.#disk.sync(this.#name);
    return bytes;
  }

  #damage(what: string): WalDamage {
    return new WalDamage(`${this.#name}, offset ${this.#used}, position ${this.#position}: ${what}`);
  }
}
