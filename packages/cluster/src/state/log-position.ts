/** Follows the entry chain and the log time through entries, without applying them. */
import type { Entry } from "@strongroom/raft";
import { NO_BYTES } from "@strongroom/runtime";
import { decodeEntryBody } from "@strongroom/storage";
import { nextLink } from "./entry-chain.ts";
import { readConfChange } from "./membership-change.ts";

/** The log after the entry at `index`. */
export interface LogPosition {
  readonly index: number;
  readonly chain: Uint8Array;
  readonly logTimeMs: number;
}

/** The position that a state machine at `position` has after `entries`. */
export function positionAfter(position: LogPosition, entries: readonly Entry[]): LogPosition {
  let { index, chain, logTimeMs } = position;
  for (const entry of entries) {
    const isNormal = entry.type === "EntryNormal";
    const body = decodeEntryBody(isNormal ? entry.data : (readConfChange(entry.data)?.context ?? NO_BYTES));
    if (body.kind === (isNormal ? "commands" : "membership")) logTimeMs = Math.max(logTimeMs, body.logTimeMs);
    chain = nextLink(chain, entry);
    index = entry.index;
  }
  return { index, chain, logTimeMs };
}
