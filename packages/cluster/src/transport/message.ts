/**
 * The messages between replicas: Raft's own and a few of the drivers. Every frame also carries its sender's wall clock,
 * from which clock skew is measured. (The clock of a proposal's frame is the proposer's, since a node sends only its
 * own workers' proposals.)
 */
import type { Message } from "@strongroom/raft";

/** Identifies a proposal of the node that sent it. */
export interface ProposalId {
  readonly incarnation: number;
  readonly sequence: number;
}

/** Why a node did not append a proposal. Each reason guarantees that this sending was not and will not be appended. */
export type DropReason =
  | "not-leader"
  | "transferring"
  | "busy"
  | "clock-skew"
  | "conf-change-refused"
  | "unauthentic"
  | "disk-full";

/**
 * Encoded commands for the leader to pack and append. `batch` identifies this sending; each repetition has a new one.
 */
interface ProposeMessage {
  readonly type: "propose";
  readonly batch: number;
  readonly commands: readonly Uint8Array[];
}

/** One membership change for the leader: an encoded `ConfChangeV2` whose context is exactly one encoded command. */
interface ProposeMembershipMessage {
  readonly type: "propose-membership";
  readonly batch: number;
  readonly change: Uint8Array;
}

/** Answers the sending `batch`; commands that are not listed were or will be appended. */
interface ProposalDroppedMessage {
  readonly type: "proposal-dropped";
  readonly batch: number;
  readonly reason: DropReason;
  readonly proposals: readonly ProposalId[];
}

/** A node's report on itself, sent to each peer a few times a second and after each change. */
export interface NodeStatusMessage {
  readonly type: "node-status";
  /** Its address for peers (`host:port`): a node that lags may not have read the row yet. */
  readonly clusterAddress: string;
  readonly sealed: boolean;
  /** Its disk is nearly full. */
  readonly diskLow: boolean;
  /** Its clients wait for the writes of other nodes. */
  readonly watched: boolean;
  readonly appliedIndex: number;
  /** The highest cluster version whose formats this node's software can read. */
  readonly supportedVersion: number;
  /** The digest of all rows at `digestIndex` (a multiple of 1,024, or 0 if there is none yet), 32 bytes or empty. */
  readonly digestIndex: number;
  readonly digest: Uint8Array;
}

/** Asks the leader of `leaderTerm` for a read lease. The grant is the `MsgReadIndexResp` with the same context. */
export interface LeaseRequestMessage {
  readonly type: "lease-request";
  readonly leaderTerm: number;
  readonly context: number;
}

export type DriverMessage =
  | LeaseRequestMessage
  | ProposeMessage
  | ProposeMembershipMessage
  | ProposalDroppedMessage
  | NodeStatusMessage;

export type PeerMessage = Message | DriverMessage;

/** Raft's message types are named as in etcd, the drivers' in lower case. */
export function isDriverMessage(message: PeerMessage): message is DriverMessage {
  return !message.type.startsWith("Msg");
}
