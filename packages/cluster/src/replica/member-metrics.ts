/** Gauges with one series for each member of the cluster, by its numeric id. A series ends when the member is removed. */
import type { Gauge, Metrics } from "@strongroom/runtime";
import type { ClusterMember, ClusterStatus } from "../port/cluster-status.ts";

interface MemberSeries {
  info?: Gauge;
  name?: string;
  unsealed?: Gauge;
  clockOffset?: Gauge;
  lag?: Gauge;
}

export class MemberMetrics {
  readonly #metrics: Metrics;
  readonly #members = new Map<number, MemberSeries>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  look({ nodeId: self, commitIndex, members }: ClusterStatus): void {
    for (const member of members) {
      const { nodeId, online, sealed, match, clockOffsetMs } = member;
      const series = this.#seriesOf(member, nodeId === self);
      this.#members.set(nodeId, series);
      series.info?.set(1);
      series.unsealed?.set(online && sealed === false ? 1 : 0);
      if (clockOffsetMs !== undefined) series.clockOffset?.set(clockOffsetMs / 1000);
      // Only the leader knows it; on a node that no longer leads, the gauge goes back to 0.
      series.lag?.set(match === undefined ? 0 : Math.max(0, commitIndex - match));
    }
    const present = new Set(members.map(({ nodeId }) => nodeId));
    for (const [nodeId, { info, unsealed, clockOffset, lag }] of this.#members) {
      if (present.has(nodeId)) continue;
      for (const gauge of [info, unsealed, clockOffset, lag]) gauge?.remove();
      this.#members.delete(nodeId);
    }
  }

  /** Creates the gauges whose values are known. */
  #seriesOf({ nodeId, name, clockOffsetMs, match }: ClusterMember, isSelf: boolean): MemberSeries {
    const node = String(nodeId);
    const series: MemberSeries = this.#members.get(nodeId) ?? {};
    if (name !== "" && name !== series.name) {
      series.info?.remove();
      series.name = name;
      const help = "Always 1; relates the id of a member to its name.";
      series.info = this.#metrics.gauge("strongroom_member_info", help, { node, name });
    }
    if (clockOffsetMs !== undefined) {
      const help = "How far the node's clock is ahead of most voters' clocks, negative if it is behind.";
      series.clockOffset ??= this.#metrics.gauge("strongroom_clock_offset_seconds", help, { node });
    }
    if (match !== undefined && !isSelf) {
      const help = "Committed entries that the peer's log may lack; only reported by the leader.";
      series.lag ??= this.#metrics.gauge("strongroom_raft_peer_lag", help, { peer: node });
    }
    const help = "1 if the member is online and unsealed, as this node sees it, else 0.";
    series.unsealed ??= this.#metrics.gauge("strongroom_member_unsealed", help, { node });
    return series;
  }
}
