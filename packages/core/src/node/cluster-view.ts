/**
 * The request path's view of the cluster and its requests to it. `core` does not import `cluster`: `apps/server`
 * connects the two.
 */
import type { SecretBytes } from "@strongroom/runtime";
import type { JoinVoucher } from "@strongroom/seal";
import type { Transaction } from "@strongroom/storage";

/** One member, from the committed configuration and the leader's progress. */
export interface ClusterMember {
  readonly nodeId: number;
  readonly name: string;
  readonly voter: boolean;
  /** True if the member joined as a non-voter or was demoted, so that autopilot does not promote it. */
  readonly permanentNonVoter?: boolean;
  readonly leader: boolean;
  /** `host:port` of the cluster port. */
  readonly clusterAddress: string;
  /** `https://host:port` of the API. */
  readonly apiAddress: string;
  /** `host:port` of the gRPC listener. Empty or absent without one. */
  readonly grpcAddress?: string;
  readonly online: boolean;
  /** Time since the last contact; 0 for the node itself. */
  readonly lastContactMs: number;
  /** The highest index known to be in the member's log; only the leader knows it. */
  readonly match?: number;
  /** Whether the member is sealed, by the member's latest report; undefined until it has sent one. */
  readonly sealed?: boolean;
  /** The wall time since which this node knows that the member is sealed. */
  readonly sealedSinceMs?: number;
  /** The fastest recent round trip to the member; undefined for the node itself, and while it is not measured. */
  readonly roundTripMs?: number | undefined;
  /** The wall time since which that round trip is too long for this node's timing profile. */
  readonly tooDistantSinceMs?: number | undefined;
}

/** How a member is doing, for the lists of members. */
export function memberProgress(
  { online, sealed, match }: ClusterMember,
  commitIndex: number,
): { readonly online: boolean; readonly sealed: boolean | null; readonly entries_behind: number | null } {
  return {
    online,
    // A member that is offline may be sealed when it returns.
    sealed: online ? (sealed ?? null) : null,
    entries_behind: match === undefined ? null : Math.max(0, commitIndex - match),
  };
}

/** A member's display name: its name, or its id if it has none. */
export function memberName({ name, nodeId }: ClusterMember): string {
  return name === "" ? String(nodeId) : name;
}

/**
 * Whether a node can serve requests that need a leader. `lost`: no leader has responded for several election timeouts.
 * `removed`: the cluster removed the node permanently. `damaged`: the rows on its disk differ from those it applied,
 * and other voters can serve.
 */
type LeaderContact = "ok" | "lost" | "removed" | "damaged";

export interface ClusterSummary {
  readonly nodeId: number;
  /** 0 if no leader is known or it cannot be reached. */
  readonly leaderId: number;
  readonly contact: LeaderContact;
  /** The wall time at which `contact` got its value, unless that is `ok`. */
  readonly contactSinceMs?: number | undefined;
  /** Set while a majority of the voters contradicts this node's clock. */
  readonly wrongClock?: { readonly offsetMs: number; readonly sinceMs: number } | undefined;
  /** Set while the log time stays ahead of most voters' clocks. They catch up at `untilMs`. */
  readonly logAhead?: { readonly aheadMs: number; readonly untilMs: number; readonly sinceMs: number } | undefined;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The rows on this node's disk differ from those it applied. */
  readonly dataDamaged?: boolean;
  /** This node's disk is nearly full. */
  readonly diskLow?: boolean;
  /** The nodes that hold a read lease. Only the leader knows of others than itself. */
  readonly readLeases?: { readonly holders: readonly number[] };
  /** The index of the active configuration, 0 if unknown. */
  readonly configurationIndex?: number;
  readonly members: readonly ClusterMember[];
  /** Wall time in milliseconds at which this node became leader; undefined on others. */
  readonly leadingSinceMs?: number;
}

export interface JoinTokenOptions {
  readonly ttlSeconds: number;
  /** The only node name that may use the token. */
  readonly nodeName?: string;
  /** The only source network that the token is valid from. */
  readonly cidr?: string;
  /** If true, the joining node gets the root key at once. */
  readonly open: boolean;
  /** Runs in the transaction that writes the row of the token at `key`. */
  readonly alongside?: (tx: Transaction, row: { readonly key: Uint8Array; readonly expiresAtMs: number }) => void;
  readonly deadlineMs: number;
}

export interface ClusterView {
  /** The status of this node alone; needs no quorum. */
  status(): Promise<ClusterSummary>;
  /** Reports a stored row that could not be read: this node then checks all its rows. */
  damageMet(): void;
  /** Digest of this node's own state, in hexadecimal. Nodes that have applied the same entries have the same digest. */
  digest(): Promise<{ readonly index: number; readonly sha256: string }>;
  /** The status as the leader reports it; this node's own if no leader is known. */
  leaderStatus(): Promise<ClusterSummary>;
  /** The whole state, as the archive of docs/formats/snapshot.md. The stream can be read once, and `return` ends it early. */
  snapshot(deadlineMs: number): Promise<AsyncIterable<Uint8Array>>;
  /** Admits nodes that can use the cluster's key services. */
  readonly joinVoucher: Pick<JoinVoucher, "challenge" | "admit">;
  createJoinToken(options: JoinTokenOptions): Promise<{ readonly token: SecretBytes; readonly expiresAtMs: number }>;
  /** `serverId` is a node id in decimal, or a node's name. Throws a `StrongroomError` with code `unknown_node`. */
  removePeer(serverId: string, deadlineMs: number): Promise<void>;
  /** Makes a caught-up learner a voter. `serverId` as in `removePeer`, here and below. */
  promote(serverId: string, deadlineMs: number): Promise<void>;
  /** Makes a voter a learner. */
  demote(serverId: string, deadlineMs: number): Promise<void>;
  /** Transfers leadership to `serverId`, or to the most advanced voter. Works on any node. */
  transferLeadership(serverId: string | undefined): Promise<void>;
  /** Transfers leadership to the best voter; does nothing on a node that does not lead. */
  stepDown(deadlineMs: number): Promise<void>;
}
