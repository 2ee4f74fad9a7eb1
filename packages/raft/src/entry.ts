/**
 * The parts of a replicated log: indices, terms, entries, the hard state that must survive a crash, and snapshot
 * metadata. Plain data, frozen by convention. The bytes of an entry are never read or copied.
 */

import { fail } from "./errors.ts";

/** A position in the log. The first entry is at 1; 0 means "before the log". */
export type Index = number & { readonly __brand: "Index" };
/** An election term. 0 is the term of a node that has seen no election. */
export type Term = number & { readonly __brand: "Term" };
/** A member's identity, random below 2^53 - 2. 0 means none. */
export type NodeId = number & { readonly __brand: "NodeId" };

/** No node: no known leader, no vote cast, no transfer running. */
export const NO_NODE: NodeId = 0 as NodeId;

/** The destination of `MsgStorageAppend` and the source of its response: the local log, not a peer. */
export const LOCAL_APPEND_THREAD: NodeId = Number.MAX_SAFE_INTEGER as NodeId;
/** The destination of `MsgStorageApply` and the source of its response: the local state machine, not a peer. */
export const LOCAL_APPLY_THREAD: NodeId = (Number.MAX_SAFE_INTEGER - 1) as NodeId;

/** True for the two pseudo ids above. */
export function isLocalTarget(id: NodeId): boolean {
  return id === LOCAL_APPEND_THREAD || id === LOCAL_APPLY_THREAD;
}

/** Converts `value` to an index. Throws `RaftInvariantError` unless it is a safe integer of at least 0. */
export function toIndex(value: number): Index {
  return safe(value, "index") as Index;
}

/** Converts `value` to a term. Throws `RaftInvariantError` unless it is a safe integer of at least 0. */
export function toTerm(value: number): Term {
  return safe(value, "term") as Term;
}

/** Converts `value` to a node id. Throws `RaftInvariantError` unless it is a safe integer of at least 0. */
export function toNodeId(value: number): NodeId {
  return safe(value, "node id") as NodeId;
}

function safe(value: number, what: string): number {
  if (!Number.isSafeInteger(value) || value < 0)
    fail(`${value} is no ${what}: it must be a safe integer of at least 0`);
  return value;
}

export type EntryType = "EntryNormal" | "EntryConfChange" | "EntryConfChangeV2";

/** One entry of the log. `data` belongs to the proposer and must not change once proposed. */
export interface Entry extends EntryId {
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** Term and index together name an entry: two logs that hold the same id agree on all before it (Raft §5.3). */
export interface EntryId {
  readonly term: Term;
  readonly index: Index;
}

/** What a node must have on disk before it may respond on the strength of it. */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId;
  readonly commit: Index;
}

/** The hard state of a new node. */
export const EMPTY_HARD_STATE: HardState = { term: 0 as Term, vote: NO_NODE, commit: 0 as Index };

/** A configuration as stored in snapshots. `votersOutgoing` is empty unless it is joint. */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly learnersNext: readonly NodeId[];
  readonly autoLeave: boolean;
}

export const EMPTY_CONF_STATE: ConfState = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

/** A snapshot's place in the log, and the configuration that was in force after the entry at `index`. */
export interface SnapshotMetadata extends EntryId {
  readonly confState: ConfState;
}

/** `data` is opaque to the core. It may be empty if the content travels separately. */
export interface Snapshot {
  readonly metadata: SnapshotMetadata;
  readonly data: Uint8Array;
}

/** Bytes of payload, as counted by the limits on uncommitted and in-flight data. */
export function payloadBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}

/** Index, term and type, as counted by the limits on messages. Real frames have about this overhead. */
const ENTRY_OVERHEAD_BYTES = 16;

/** Bytes that an entry takes of a message, or of the allowance for entries being applied. Never 0. */
export function entryBytes(entry: Entry): number {
  return ENTRY_OVERHEAD_BYTES + entry.data.length;
}

/** The sum of `entryBytes`. */
export function entriesBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  return bytes;
}

/** The longest prefix of `entries` within `maxBytes`, but at least one entry, so that a large one cannot stop the log. */
export function limitBytes(entries: readonly Entry[], maxBytes: number): readonly Entry[] {
  let bytes = 0;
  for (let i = 0; i < entries.length; i++) {
    bytes += entryBytes(entries[i] as Entry);
    if (bytes > maxBytes && i > 0) return entries.slice(0, i);
  }
  return entries;
}
