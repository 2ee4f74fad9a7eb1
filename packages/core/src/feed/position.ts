/**
 * A place in the change feed, as 20 hexadecimal digits: log index, position of the command in its entry, row of the
 * command, change in the row. Positions compare as strings, and are the same on all nodes.
 */
import { fromHex, toHex } from "@strongroom/runtime";
import { KEY_KIND, type KeyRange, makeKey, prefixRange } from "@strongroom/storage";

export type Position = string;

const FEED_END = prefixRange(makeKey(KEY_KIND.feed)).lt;

/** The position after all changes of the log entry `index`. */
export function endOfEntry(index: number): Position {
  return `${index.toString(16).padStart(12, "0")}ffffffff`;
}

/** The position of the change number `change` in the row at `key`. */
export function positionInRow(key: Uint8Array, change: number): Position {
  return toHex(key.subarray(1)) + change.toString(16).padStart(2, "0");
}

/** The row that contains `position`, and all later ones. */
export function rowsFrom(position: Position): KeyRange {
  return { gte: makeKey(KEY_KIND.feed, fromHex(position.slice(0, -2))), lt: FEED_END };
}
