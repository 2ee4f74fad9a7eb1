/** The parts of a replica and their defaults. */
import type { LogStorage, NodeId, RaftConfig } from "@strongroom/raft";
import { MIB, type Random } from "@strongroom/runtime";
import type { ClusterTimings } from "@strongroom/storage";
import type { Peer } from "../transport/transport.ts";
import type { AppliedState } from "./applied-state.ts";
import type { AuthenticatorGate } from "./authenticator-gate.ts";
import type { LogTailLimits, LogTailStart } from "./log-tail.ts";

/** The timings of a replica, in ticks, or in milliseconds of the clock that `turn` is given. */
export interface ReplicaTimings extends ClusterTimings {
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** `patienceMs` in ticks. */
  readonly patienceTicks: number;
  readonly statusTicks: number;
  /** How often a sealed leader looks for an unsealed successor. */
  readonly handoverTicks: number;
  /** A proposal without an answer is sent again after this long. */
  readonly resendMs: number;
  /** A round of reads without an answer is followed by another after this long. */
  readonly readRetryMs: number;
}

/**
 * The default timings. With ticks of `DEFAULT_TICK_MS`: heartbeats every 50 ms, elections after 300 to 600 ms without
 * one.
 */
export const DEFAULT_TIMINGS: ReplicaTimings = {
  electionTicks: 12,
  heartbeatTicks: 2,
  patienceTicks: 120,
  statusTicks: 8,
  handoverTicks: 40,
  resendMs: 500,
  readRetryMs: 150,
  roundTripMs: 200,
  patienceMs: 3_000,
};

export const DEFAULT_TICK_MS = 25;

/** The longest election timeout twice, and a tied vote. */
const PATIENCE_ELECTIONS = 5;
/** A follower's proposal has its verdict after two round trips. */
const RESEND_ROUND_TRIPS = 2.5;
const READ_RETRY_HEARTBEATS = 3;
/** Pings and handshakes have fixed limits, and a delay counts as an error of the sender's clock. */
const LONGEST_ROUND_TRIP_MS = 1_000;

export interface Pace {
  /** Interval of a leader's heartbeats. */
  readonly heartbeatMs: number;
  /** The shortest leader silence after which a node starts an election; the longest is twice that. */
  readonly electionMs: number;
}

export const DEFAULT_PACE: Pace = { heartbeatMs: 50, electionMs: 300 };

/**
 * The longest round trip that a pace is meant for. A new leader must hear from a majority within one election timeout,
 * and the last third of it is left for disks and processors.
 */
export function roundTripMsFor(pace: Pace): number {
  return Math.min(LONGEST_ROUND_TRIP_MS, Math.floor((2 * pace.electionMs) / 3));
}

/** Derives the timings from a pace, with two ticks a heartbeat. Durations that do not depend on it stay the same. */
export function timingsFor(pace: Pace): { readonly tickMs: number; readonly timings: ReplicaTimings } {
  const tickMs = pace.heartbeatMs / 2;
  const ticks = (timeMs: number): number => Math.max(1, Math.round(timeMs / tickMs));
  const defaultMs = (timeTicks: number): number => timeTicks * DEFAULT_TICK_MS;
  const roundTripMs = roundTripMsFor(pace);
  const patienceMs = Math.max(DEFAULT_TIMINGS.patienceMs, PATIENCE_ELECTIONS * pace.electionMs);
  const timings = {
    roundTripMs,
    patienceMs,
    resendMs: Math.max(DEFAULT_TIMINGS.resendMs, RESEND_ROUND_TRIPS * roundTripMs),
    readRetryMs: READ_RETRY_HEARTBEATS * pace.heartbeatMs,
    heartbeatTicks: 2,
    electionTicks: ticks(pace.electionMs),
    patienceTicks: ticks(patienceMs),
    statusTicks: ticks(defaultMs(DEFAULT_TIMINGS.statusTicks)),
    handoverTicks: ticks(defaultMs(DEFAULT_TIMINGS.handoverTicks)),
  };
  return { tickMs, timings };
}

export const DEFAULT_TAIL_LIMITS: LogTailLimits = { maxBytes: 64 * 1024 * 1024, maxEntries: 50_000 };

/** Small enough for a restart to replay within a second. */
export const DEFAULT_FLUSH_EVERY_BYTES: number = 64 * 1024 * 1024;

export interface ReplicaOptions {
  readonly id: NodeId;
  /** Undefined until the cluster is initialised. */
  readonly clusterId: () => string | undefined;
  /** Address of this node for peers: `host:port`. */
  readonly clusterAddress: string;
  /** Returns the fastest recent round trip to a peer, if the network measures it. Only the status shows it. */
  readonly roundTripMsTo?: (peer: NodeId) => number | undefined;
  readonly timings: ReplicaTimings;
  readonly tailLimits: LogTailLimits;
  /** Appended bytes after which the table is flushed and the WAL is trimmed. */
  readonly flushEveryBytes: number;
  /** Peer addresses from the join. */
  readonly seeds: readonly Peer[];
  readonly supportedVersion: number;
}

/** The recovered state, and the parts that the environment provides. */
export interface ReplicaParts {
  readonly log: LogTailStart;
  readonly state: AppliedState;
  readonly generation: string;
  /** Ids of removed nodes in the recovered state. */
  readonly removed: readonly NodeId[];
  readonly gate: AuthenticatorGate;
  readonly random: Random;
}

/**
 * PreVote, CheckQuorum and StepDownOnRemoval are not configurable: a cluster that mixes or lacks them loses its leader.
 */
export function raftConfig(options: ReplicaOptions, parts: ReplicaParts, storage: LogStorage): RaftConfig {
  return {
    id: options.id,
    storage,
    random: parts.random,
    electionTicks: options.timings.electionTicks,
    heartbeatTicks: options.timings.heartbeatTicks,
    applied: parts.state.appliedIndex,
    asyncStorageWrites: true,
    preVote: true,
    checkQuorum: true,
    stepDownOnRemoval: true,
    commitByVote: true,
    confirmByRequest: true,
    maxSizePerMessage: MIB,
    maxCommittedSizePerReady: 4 * MIB,
    maxUncommittedEntriesSize: 64 * MIB,
    maxInflightMessages: 256,
    maxInflightBytes: 32 * MIB,
    disableProposalForwarding: true,
    readOnlyOption: "safe",
  };
}
