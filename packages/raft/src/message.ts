/**
 * The messages that a node consumes and emits, with etcd's names. A discriminated union on `type`: each member has
 * exactly the fields that it needs. `term` is 0 for messages local to a node and for forwarded requests, which belong
 * to no term.
 */

import type { Entry, EntryId, HardState, Index, NodeId, Snapshot, Term } from "./entry.ts";

interface Envelope<Type extends string> {
  readonly type: Type;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

/** Starts an election. Local. */
export interface MsgHup extends Envelope<"MsgHup"> {}
/** Makes a leader send its heartbeats. Local. */
interface MsgBeat extends Envelope<"MsgBeat"> {}
/** Makes a leader step down unless it heard from a quorum within an election timeout. Local. */
interface MsgCheckQuorum extends Envelope<"MsgCheckQuorum"> {}
/** `from` could not be reached: recent messages to it may be lost. Local. */
export interface MsgUnreachable extends Envelope<"MsgUnreachable"> {}
/** The outcome of sending a snapshot to `from`. Local. */
export interface MsgSnapStatus extends Envelope<"MsgSnapStatus"> {
  readonly reject: boolean;
}
/** Proposes entries, at least one. Their term and index are 0; the leader sets them. */
export interface MsgProp extends Envelope<"MsgProp"> {
  readonly entries: readonly Entry[];
}
/** Entries that follow the entry (`logTerm`, `index`), and the leader's commit index. */
export interface MsgApp extends Envelope<"MsgApp"> {
  readonly logTerm: Term;
  readonly index: Index;
  readonly commit: Index;
  readonly entries: readonly Entry[];
}
/**
 * Accepted: the log agrees with the leader's up to `index`, durably. Rejected: there is no match at `index`, and the
 * logs agree at most up to (`logTerm`, `rejectHint`).
 */
export interface MsgAppResp extends Envelope<"MsgAppResp"> {
  readonly logTerm: Term;
  readonly index: Index;
  readonly reject: boolean;
  readonly rejectHint: Index;
}
/**
 * Requests a vote. The candidate's log ends in (`logTerm`, `index`). `force` marks a campaign that the leader itself
 * requested.
 */
export interface MsgVote extends Envelope<"MsgVote"> {
  readonly logTerm: Term;
  readonly index: Index;
  readonly force: boolean;
}
export interface MsgVoteResp extends Envelope<"MsgVoteResp"> {
  readonly reject: boolean;
  /**
   * The last entry that the sender knows to be committed. Only a rejection has it, and only if `commitByVote` is on.
   */
  readonly committed?: EntryId;
}
/**
 * Asks for a vote like `MsgVote`, in the term that the sender would start if it won. Changes nothing on the receiver
 * (thesis §9.6).
 */
export interface MsgPreVote extends Envelope<"MsgPreVote"> {
  readonly logTerm: Term;
  readonly index: Index;
  readonly force: boolean;
}
export interface MsgPreVoteResp extends Envelope<"MsgPreVoteResp"> {
  readonly reject: boolean;
  /** The last entry that the sender knows to be committed, as in `MsgVoteResp`. */
  readonly committed?: EntryId;
}
export interface MsgSnap extends Envelope<"MsgSnap"> {
  readonly snapshot: Snapshot;
}
/** `readPosition` is the number of the newest pending read, or 0. The response confirms all reads up to it. */
export interface MsgHeartbeat extends Envelope<"MsgHeartbeat"> {
  readonly commit: Index;
  readonly readPosition: number;
}
export interface MsgHeartbeatResp extends Envelope<"MsgHeartbeatResp"> {
  readonly readPosition: number;
}
/** Asks the leader to transfer leadership to `from`. */
export interface MsgTransferLeader extends Envelope<"MsgTransferLeader"> {}
/** Sent by the leader to its chosen successor, which campaigns at once. */
export interface MsgTimeoutNow extends Envelope<"MsgTimeoutNow"> {}
/** Makes a follower forget its leader, so that it can grant pre-votes at once. */
export interface MsgForgetLeader extends Envelope<"MsgForgetLeader"> {}
/** Requests an index at which a read is linearizable. `context` identifies the request on the node `from`. */
export interface MsgReadIndex extends Envelope<"MsgReadIndex"> {
  readonly context: number;
}
export interface MsgReadIndexResp extends Envelope<"MsgReadIndexResp"> {
  readonly index: Index;
  readonly context: number;
}
/**
 * Tells the local log to make `entries`, `hardState` and `snapshot` durable, in the order of these messages. Then
 * deliver `responses`: those for other nodes over the network, those for this node through `step`. `term` is the hard
 * state's, or 0.
 */
export interface MsgStorageAppend extends Envelope<"MsgStorageAppend"> {
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly responses: readonly Message[];
}
/**
 * The log is durable up to (`logTerm`, `index`) as of `term`, if `index` is not 0. `snapshot`, if any, is installed.
 */
export interface MsgStorageAppendResp extends Envelope<"MsgStorageAppendResp"> {
  readonly logTerm: Term;
  readonly index: Index;
  readonly snapshot: Snapshot | undefined;
}
/** Tells the local state machine to apply `entries`, then to deliver `responses`. */
export interface MsgStorageApply extends Envelope<"MsgStorageApply"> {
  readonly entries: readonly Entry[];
  readonly responses: readonly Message[];
}
/** These entries have been applied. */
export interface MsgStorageApplyResp extends Envelope<"MsgStorageApplyResp"> {
  readonly entries: readonly Entry[];
}

export type Message =
  | MsgHup
  | MsgBeat
  | MsgCheckQuorum
  | MsgUnreachable
  | MsgSnapStatus
  | MsgProp
  | MsgApp
  | MsgAppResp
  | MsgVote
  | MsgVoteResp
  | MsgPreVote
  | MsgPreVoteResp
  | MsgSnap
  | MsgHeartbeat
  | MsgHeartbeatResp
  | MsgTransferLeader
  | MsgTimeoutNow
  | MsgForgetLeader
  | MsgReadIndex
  | MsgReadIndexResp
  | MsgStorageAppend
  | MsgStorageAppendResp
  | MsgStorageApply
  | MsgStorageApplyResp;

export type MessageType = Message["type"];

const LOCAL: ReadonlySet<MessageType> = new Set<MessageType>([
  "MsgHup",
  "MsgBeat",
  "MsgUnreachable",
  "MsgSnapStatus",
  "MsgCheckQuorum",
  "MsgStorageAppend",
  "MsgStorageAppendResp",
  "MsgStorageApply",
  "MsgStorageApplyResp",
]);

const RESPONSES: ReadonlySet<MessageType> = new Set<MessageType>([
  "MsgAppResp",
  "MsgVoteResp",
  "MsgPreVoteResp",
  "MsgHeartbeatResp",
  "MsgReadIndexResp",
  "MsgUnreachable",
  "MsgStorageAppendResp",
  "MsgStorageApplyResp",
]);

/** True for messages that never cross the network. A peer that sends one is refused. */
export function isLocalMessage(type: MessageType): boolean {
  return LOCAL.has(type);
}

/** True for responses, which count only if they come from a member. */
export function isResponseMessage(type: MessageType): boolean {
  return RESPONSES.has(type);
}
