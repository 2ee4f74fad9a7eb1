/**
 * The keys of the feed, whose rows lie in the order of the log. A transaction does not know its place in the log, so it
 * puts such a row at a placeholder, and the state machine inserts the command's revision into the key.
 */
import { assert, ByteWriter } from "@strongroom/runtime";
import { KEY_KIND } from "./keys.ts";
import type { Revision } from "./revision.ts";

/** The rows that one command can append. */
export const FEED_ROWS = 256;
const PLACEHOLDER_BYTES = 2;
const KEY_BYTES = 10;

/** The key that a command names for its feed row number `row`, counted from 0. */
export function feedPlaceholder(row: number): Uint8Array {
  assert(row < FEED_ROWS, "a command appends at most 256 rows to the feed");
  return Uint8Array.of(KEY_KIND.feed, row);
}

export function isPlaceholder(key: Uint8Array): boolean {
  return key[0] === KEY_KIND.feed && key.length === PLACEHOLDER_BYTES;
}

/** The key at which a put of the command at `at` is stored: `key` itself, unless it is a placeholder. */
export function storedKey(key: Uint8Array, at: Revision): Uint8Array {
  if (!isPlaceholder(key)) return key;
  return new ByteWriter(KEY_BYTES).u8(KEY_KIND.feed).u48(at.index).u16(at.position).raw(key.subarray(1)).finish();
}
