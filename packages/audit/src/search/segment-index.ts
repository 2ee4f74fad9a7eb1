/**
 * The index of a complete segment: a filter for each block of its lines (docs/formats/audit.md). The hash chain does not cover
 * it, so it has a MAC, which also names the segment as it was. An index whose MAC is wrong counts as missing.
 */
import { createHmac, hkdfSync, timingSafeEqual } from "node:crypto";
import { LINE_FEED, orUndefined } from "@strongroom/runtime";
import type { SaltSource } from "../salt.ts";
import { BLOCK_BYTES, blocksIn, showsDamage } from "../stream/compressed-segment.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { bufferOf } from "../stream/lines.ts";
import { FILTER_BYTES, filterOf } from "./block-filter.ts";

export interface IndexedBlock {
  /** The offset after the block's last line. */
  readonly end: number;
  readonly filter: Uint8Array;
}

export const INDEX_SUFFIX = ".index";
/** Begins the file, so that no reader takes it for records. A change of the terms or of the filter needs a new number. */
const HEADER = Buffer.from("strongroom audit index 1\n");
const KEY_SALT = "strongroom audit.index 1";
const KEY_BYTES = 32;
const END_BYTES = 6;
const ENTRY_BYTES = END_BYTES + FILTER_BYTES;
const MAC_BYTES = 32;
const ENTRIES_START = HEADER.length + MAC_BYTES;
/** The index of a segment of the largest size has at most about 16 MiB. */
const INDEX_BYTES_MAX = 32 * 1024 * 1024;

/**
 * Returns the key of the indexes' MACs, which the caller wipes. Throws while sealed. The audit key itself would not do:
 * `sys/audit-hash` computes HMACs with it for clients.
 */
export function indexKey(keys: SaltSource): Uint8Array {
  using auditKey = keys.auditKey();
  return new Uint8Array(hkdfSync("sha256", auditKey.expose(), KEY_SALT, "", KEY_BYTES));
}

/** Returns the blocks in their order, or undefined if the segment has no valid index. Never throws. */
export function readIndex(disk: AuditDisk, segment: string, key: Uint8Array): readonly IndexedBlock[] | undefined {
  const file = readIndexFile(disk, segment, key);
  return file && blocksOf(file);
}

/** Returns undefined if the segment has no valid index. Never throws. */
export function readIndexFile(disk: AuditDisk, segment: string, key: Uint8Array): Buffer | undefined {
  const file = orUndefined(() => bufferOf(disk.read(segment + INDEX_SUFFIX, 0, INDEX_BYTES_MAX)));
  if (file === undefined || file.length < ENTRIES_START) return undefined;
  const [mac, entries] = [file.subarray(HEADER.length, ENTRIES_START), file.subarray(ENTRIES_START)];
  return timingSafeEqual(mac, macOf(key, stampOf(disk, segment), entries)) ? file : undefined;
}

/** Takes an index whose origin was verified. Returns undefined for one of another format. */
export function blocksOf(file: Buffer): readonly IndexedBlock[] | undefined {
  if (!HEADER.equals(file.subarray(0, HEADER.length))) return undefined;
  const entries = file.subarray(ENTRIES_START);
  const blocks: IndexedBlock[] = [];
  for (let at = 0; at < entries.length; at += ENTRY_BYTES)
    blocks.push({ end: entries.readUIntBE(at, END_BYTES), filter: entries.subarray(at + END_BYTES, at + ENTRY_BYTES) });
  return blocks;
}

/** Writes or replaces the index of a segment. It needs no sync, because a torn one has a wrong MAC. Throws the disk's error. */
export function writeIndex(disk: AuditDisk, segment: string, key: Uint8Array): void {
  // The stamp comes first, so that a change during the read outdates the index.
  const stamp = stampOf(disk, segment);
  storeIndex(disk, segment, { key, stamp, entries: entriesOf(disk, segment) });
}

/** Runs `rewrite`, which stores the same lines in another file, and keeps a valid index valid. Throws the disk's error. */
export function keepingIndex(disk: AuditDisk, segment: string, key: Uint8Array, rewrite: () => void): void {
  const file = readIndexFile(disk, segment, key);
  rewrite();
  if (file === undefined || blocksOf(file) === undefined) return;
  storeIndex(disk, segment, { key, stamp: stampOf(disk, segment), entries: file.subarray(ENTRIES_START) });
}

function storeIndex(
  disk: AuditDisk,
  segment: string,
  { key, stamp, entries }: { readonly key: Uint8Array; readonly stamp: string; readonly entries: Uint8Array },
): void {
  disk.remove(segment + INDEX_SUFFIX);
  const file = disk.create(segment + INDEX_SUFFIX);
  try {
    file.append(Buffer.concat([HEADER, macOf(key, stamp, entries), entries]));
  } finally {
    file.close();
  }
}

function entriesOf(disk: AuditDisk, segment: string): Buffer {
  const parts: Uint8Array[] = [];
  const buffer = Buffer.allocUnsafe(BLOCK_BYTES);
  let offset = 0;
  for (const lines of blocksIn((position, length) => bufferOf(disk.read(segment, position, length, buffer)))) {
    // A search must come across damage, so no filter covers it.
    if (lines.at(-1) !== LINE_FEED || showsDamage(lines)) break;
    offset += lines.length;
    const end = Buffer.alloc(END_BYTES);
    end.writeUIntBE(offset, 0, END_BYTES);
    parts.push(end, filterOf(lines));
  }
  return Buffer.concat(parts);
}

function stampOf(disk: AuditDisk, segment: string): string {
  const stat = disk.stat(segment);
  return `${segment}\n${stat?.bytes}\n${stat?.inodeChangedMs}\n`;
}

function macOf(key: Uint8Array, stamp: string, entries: Uint8Array): Buffer {
  return createHmac("sha256", key).update(HEADER).update(stamp).update(entries).digest();
}
