/** Packs many byte strings into one buffer, for a single transfer between threads: each with a u32 length before it. */
import { EMPTY_HARD_STATE, type Entry } from "@strongroom/raft";
import { ByteReader, ByteWriter } from "@strongroom/runtime";
import { decodeEntries, encodeEntriesInto, entriesPayloadBytes, entryBytes } from "../wal/payload.ts";

export function packKeys(keys: readonly Uint8Array[]): Uint8Array {
  if (keys.length === 0) return new Uint8Array(0);
  let size = 0;
  for (const key of keys) size += 4 + key.length;
  const writer = new ByteWriter(size);
  for (const key of keys) writer.bytes(key);
  return writer.view();
}

/** Views into `packed`. */
export function unpackKeys(packed: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(packed);
  const keys: Uint8Array[] = [];
  while (reader.remaining > 0) keys.push(reader.bytes());
  return keys;
}

/** A view would take the whole buffer behind it to the other thread. The entries must follow each other. */
export function packEntries(entries: readonly Entry[]): Uint8Array {
  if (entries.length === 0) return new Uint8Array(0);
  const packed = new Uint8Array(entriesPayloadBytes(entries.reduce((sum, entry) => sum + entryBytes(entry), 0)));
  encodeEntriesInto(packed, 0, { hardState: EMPTY_HARD_STATE, previousTerm: 0, entries });
  return packed;
}

/** The entries' data are views into `packed`. */
export function unpackEntries(packed: Uint8Array): readonly Entry[] {
  return packed.length === 0 ? [] : decodeEntries(packed).entries;
}
