/**
 * Metrics of the replica thread: terms and leaders, the progress of commits, state and peers, the duration of log syncs
 * and heartbeat round trips, and pauses of the thread. Everything is measured in the shell, outside the replica.
 */
import type { NodeId } from "@strongroom/raft";
import type { Histogram, Metrics } from "@strongroom/runtime";
import type { ClusterStatus } from "../port/cluster-status.ts";
import type { ScrubResult } from "../scrub/scrub-pass.ts";
import type { PeerMessage } from "../transport/message.ts";
import type { Effect } from "./effects.ts";
import { MemberMetrics } from "./member-metrics.ts";
import { readLeaseMetrics } from "./read-lease-metrics.ts";

/** Upper bounds in milliseconds. */
const TIME_BOUNDS = [0.25, 0.5, 1, 2, 5, 10, 25, 50, 100, 250, 500, 1000];
/** A response is to an earlier heartbeat if it comes sooner than this share of the fastest ping, less a millisecond. */
const LEAST_TRIP_SHARE = 0.9;
const COUNT_BOUNDS = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512];
const LOOK_TICKS = 4;

export class ReplicaMetrics {
  readonly #metrics: Metrics;
  readonly #series: ReturnType<typeof seriesOf>;
  readonly #lookAtLeases: (status: ClusterStatus) => void;
  readonly #groupsAtMs = new Map<number, number>();
  readonly #heartbeatsAtMs = new Map<NodeId, number>();
  readonly #roundTrips = new Map<NodeId, Histogram>();
  readonly #members: MemberMetrics;
  #seenMembers: ClusterStatus["members"] = [];
  #leaderId = 0;
  #leaderTerm = 0;
  #lookAtMs = Number.NEGATIVE_INFINITY;

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
    this.#members = new MemberMetrics(metrics);
    this.#lookAtLeases = readLeaseMetrics(metrics);
    this.#series = seriesOf(metrics);
  }

  diskLooked({ freeBytes, isLow }: { readonly freeBytes: number; readonly isLow: boolean }): void {
    this.#series.diskFree.set(freeBytes);
    this.#series.diskLow.set(isLow ? 1 : 0);
  }

  scrubbed({ difference }: ScrubResult): void {
    this.#series.scrubs.add();
    this.#series.scrubFailed.set(difference === undefined ? 0 : 1);
  }

  /** Observes an effect before it is performed. */
  performing(effect: Effect, nowMs: number): void {
    if (effect.type === "append") {
      this.#groupsAtMs.set(effect.group.token, nowMs);
      if (effect.group.entries.length > 0) this.#series.entries.observe(effect.group.entries.length);
    } else if (effect.type === "send" && !this.#heartbeatsAtMs.has(effect.to)) {
      if (effect.messages.some(({ type }) => type === "MsgHeartbeat")) this.#heartbeatsAtMs.set(effect.to, nowMs);
    }
  }

  synced(token: number, nowMs: number): void {
    const sinceMs = this.#groupsAtMs.get(token);
    if (sinceMs === undefined) return;
    this.#groupsAtMs.delete(token);
    this.#series.syncs.observe(nowMs - sinceMs);
  }

  received(from: NodeId, messages: readonly PeerMessage[], nowMs: number): void {
    const sentMs = this.#heartbeatsAtMs.get(from);
    if (sentMs === undefined || !messages.some(({ type }) => type === "MsgHeartbeatResp")) return;
    // Between distant nodes, several heartbeats are under way.
    const pingMs = this.#seenMembers.find(({ nodeId }) => nodeId === from)?.roundTripMs ?? 0;
    if (nowMs - sentMs < LEAST_TRIP_SHARE * pingMs - 1) return;
    this.#heartbeatsAtMs.delete(from);
    const roundTrips = this.#roundTrips.getOrInsertComputed(from, () => {
      const help = "Round-trip time of heartbeats, in milliseconds.";
      return this.#metrics.histogram("strongroom_raft_heartbeat_round_trip", help, TIME_BOUNDS, {
        peer: String(from),
      });
    });
    roundTrips.observe(nowMs - sentMs);
  }

  /** A disconnected peer answers no heartbeat. */
  peerDown(id: NodeId): void {
    this.#heartbeatsAtMs.delete(id);
  }

  stalled(gapMs: number): void {
    this.#series.stalls.observe(gapMs);
  }

  /** True once in a few ticks, so that the counters also see what happens between two scrapes. */
  isLookDue(nowMs: number, tickMs: number): boolean {
    if (nowMs < this.#lookAtMs) return false;
    this.#lookAtMs = nowMs + LOOK_TICKS * tickMs;
    return true;
  }

  look(status: ClusterStatus): void {
    const { leaderId, term, nodeId, commitIndex, appliedIndex, members } = status;
    if (leaderId !== 0 && (leaderId !== this.#leaderId || term !== this.#leaderTerm)) {
      this.#series.leaderChanges.add();
      this.#leaderId = leaderId;
      this.#leaderTerm = term;
    }
    this.#series.term.set(term);
    this.#series.leads.set(leaderId === nodeId ? 1 : 0);
    this.#series.contact.set(status.contact === "ok" ? 1 : 0);
    this.#series.commitIndex.set(commitIndex);
    this.#series.appliedIndex.set(appliedIndex);
    this.#series.pending.set(Math.max(0, commitIndex - appliedIndex));
    this.#series.peers.set(members.length);
    this.#series.clusterVersion.set(status.clusterVersion);
    this.#series.logTimeAhead.set(status.logTimeAheadMs / 1000);
    this.#series.active.set(leaderId === nodeId ? 1 : 0);
    this.#series.unsealed.set(members.find((member) => member.nodeId === nodeId)?.sealed === false ? 1 : 0);
    this.#seenMembers = members;
    this.#members.look(status);
    this.#lookAtLeases(status);
  }
}

function seriesOf(metrics: Metrics) {
  return {
    unsealed: metrics.gauge("vault_core_unsealed", "1 while this node is unsealed, else 0."),
    active: metrics.gauge("vault_core_active", "1 while this node leads the cluster, else 0."),
    term: metrics.gauge("strongroom_raft_term", "Raft's term."),
    leads: metrics.gauge("strongroom_raft_is_leader", "1 while this node leads, else 0."),
    contact: metrics.gauge(
      "strongroom_raft_has_leader",
      "1 while this node can reach a leader, 0 while requests fail without one.",
    ),
    leaderChanges: metrics.counter("strongroom_raft_leader_changes", "Changes of leader that this node has seen."),
    commitIndex: metrics.gauge(
      "vault_raft_storage_stats_commit_index",
      "Index of the last entry known to be committed.",
    ),
    appliedIndex: metrics.gauge(
      "vault_raft_storage_stats_applied_index",
      "Index of the last entry in this node's state.",
    ),
    pending: metrics.gauge(
      "vault_raft_storage_stats_fsm_pending",
      "Committed entries that are not in this node's state yet.",
    ),
    peers: metrics.gauge("vault_raft_peers", "Members of the cluster, this node included."),
    syncs: metrics.histogram(
      "strongroom_wal_sync",
      "Time until a group of entries in the log is durable, in milliseconds.",
      TIME_BOUNDS,
    ),
    entries: metrics.histogram(
      "strongroom_wal_group_entries",
      "Entries that one sync of the log made durable.",
      COUNT_BOUNDS,
    ),
    clusterVersion: metrics.gauge("strongroom_cluster_version", "The format version that all members support."),
    logTimeAhead: metrics.gauge(
      "strongroom_log_time_ahead_seconds",
      "How far the log time, by which everything expires, is ahead of most voters' clocks. It stays above 0 only after clocks were set back.",
    ),
    diskFree: metrics.gauge(
      "strongroom_disk_free_bytes",
      "Free space on the file system of the data directory, without the reserve.",
    ),
    diskLow: metrics.gauge("strongroom_disk_low", "1 while the disk is nearly full, else 0."),
    scrubs: metrics.counter("strongroom_scrub_passes", "Completed checks of all rows on the disk."),
    scrubFailed: metrics.gauge(
      "strongroom_scrub_failed",
      "1 if the last check found that rows on the disk differ from the applied ones, else 0.",
    ),
    stalls: metrics.histogram(
      "strongroom_replica_stall",
      "Times for which the replica thread was blocked, in milliseconds.",
      TIME_BOUNDS,
    ),
  };
}
