/** A node's view of its cluster at one moment, for operators and the listeners. */
import type { NodeContact } from "../state/node-record.ts";

export interface ClusterMember extends NodeContact {
  readonly nodeId: number;
  readonly voter: boolean;
  /** True if the member joined as a non-voter or was demoted, so that autopilot does not promote it. */
  readonly permanentNonVoter?: boolean;
  /** The highest index known to be in the member's log; only the leader knows it. */
  readonly match?: number;
  readonly leader: boolean;
  /** True if the member sent a frame recently (always true for the node itself). */
  readonly online: boolean;
  /** Time since its last frame, or since this node began to listen if there was none; 0 for the node itself. */
  readonly lastContactMs: number;
  /** The member's own latest report; undefined until it has sent one. */
  readonly sealed?: boolean;
  /** The wall time since which this node knows that the member is sealed. */
  readonly sealedSinceMs?: number;
  /** The fastest recent round trip to the member; undefined for the node itself, and while it is not measured. */
  readonly roundTripMs?: number | undefined;
  /** The wall time since which that round trip is too long for this node's timing profile. */
  readonly tooDistantSinceMs?: number | undefined;
  /** The newest cluster version that it supports, by its latest report. */
  readonly supportedVersion?: number;
  /** True if its latest report says that its disk is nearly full. */
  readonly diskLow: boolean;
  /** How far its clock is ahead of the median of the voters' clocks; undefined while either is unknown. */
  readonly clockOffsetMs?: number;
}

/** A digest of a node's whole state, equal on all nodes that have applied the same entries. */
export interface StateDigest {
  /** The last applied index. */
  readonly index: number;
  /** 32 bytes, over the rows, the proposer table and the entry chain. */
  readonly sha256: Uint8Array;
}

/**
 * Whether a node can serve requests that need a leader. `lost`: no leader has responded for several election timeouts.
 * `removed`: the cluster removed the node permanently. `damaged`: the rows on the node's disk differ from those it
 * applied, and other voters can serve.
 */
export type LeaderContact = "ok" | "lost" | "removed" | "damaged";

export interface ReadLeaseStatus {
  readonly enabled: boolean;
  /** The nodes that hold a lease, ascending. Only the leader knows of others than itself. */
  readonly holders: readonly number[];
  /** Reads that this node has answered by its lease since its start. */
  readonly reads: number;
  /** Those of them that first waited for a write in flight. */
  readonly delayedReads: number;
  /** Times that this node, as the leader, could commit only after a lease had ended. */
  readonly waitedOut: number;
}

export interface ClusterStatus {
  readonly nodeId: number;
  readonly clusterId?: string;
  /** 0 if there is no known leader or it cannot be reached. */
  readonly leaderId: number;
  readonly contact: LeaderContact;
  /** The wall time at which `contact` got its value, unless that is `ok`. */
  readonly contactSinceMs?: number | undefined;
  /** Set while a majority of the voters contradicts this node's clock. */
  readonly wrongClock?: { readonly offsetMs: number; readonly sinceMs: number } | undefined;
  /** Set while the log time stays ahead of most voters' clocks. They catch up at `untilMs`. */
  readonly logAhead?: { readonly aheadMs: number; readonly untilMs: number; readonly sinceMs: number } | undefined;
  /** Wall clock at which this node became leader in its present term; undefined on others. */
  readonly leadsSinceMs?: number;
  /** The last index of its log at that time. */
  readonly leadsSinceIndex?: number;
  readonly term: number;
  readonly state: "leader" | "follower" | "candidate" | "pre-candidate";
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly logTimeMs: number;
  /** How far the log time is ahead of most voters' clocks, for example after these were set back. */
  readonly logTimeAheadMs: number;
  /** The version that all members support; no newer format is written. */
  readonly clusterVersion: number;
  /** The rows on this node's disk differ from those it applied. */
  readonly dataDamaged: boolean;
  /** This node's disk is nearly full. */
  readonly diskLow: boolean;
  /** True if this node, as the leader, would reject commands that grow the store. */
  readonly refusesGrowth: boolean;
  readonly readLeases: ReadLeaseStatus;
  readonly members: readonly ClusterMember[];
}
