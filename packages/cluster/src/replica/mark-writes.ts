/** Publishes which rows an entry of the log writes, so that a holder of a lease can read all others at once (ADR 57). */
import type { Entry } from "@strongroom/raft";
import { decodeCommand, decodeEntryBody, isMalformed, isTracked } from "@strongroom/storage";
import type { SharedReadLease } from "../port/shared-read-lease.ts";

/** A command counts even if it will fail its guards. An entry that is not understood counts as a write of all rows. */
export function markWrites(lease: SharedReadLease, entry: Entry): void {
  const keys = keysOf(entry);
  if (keys?.every(isTracked) === true) for (const key of keys) lease.mark(key, entry.index);
  else lease.markAll(entry.index);
}

/** Undefined for a change of the membership, and for an entry that is malformed. */
function keysOf({ type, data }: Entry): readonly Uint8Array[] | undefined {
  if (type !== "EntryNormal") return undefined;
  const body = decodeEntryBody(data);
  if (body.kind === "empty") return [];
  if (body.kind !== "commands") return undefined;
  const keys: Uint8Array[] = [];
  for (const bytes of body.commands) {
    const command = decodeCommand(bytes);
    if (isMalformed(command)) return undefined;
    for (const { key } of command.mutations) keys.push(key);
  }
  return keys;
}
