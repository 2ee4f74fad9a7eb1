import { toNodeId } from "@strongroom/raft";
import { MetricsRegistry, metricsText } from "@strongroom/runtime";
import { expect, it } from "vitest";
import type { ClusterStatus } from "../port/cluster-status.ts";
import type { PeerMessage } from "../transport/message.ts";
import { ReplicaMetrics } from "./replica-metrics.ts";

it("does not time a heartbeat to a distant peer by the response to an earlier one", () => {
  const registry = new MetricsRegistry();
  const metrics = new ReplicaMetrics(registry);
  const to = toNodeId(2);
  const readLeases = { enabled: false, holders: [], reads: 0, delayedReads: 0, waitedOut: 0 };
  metrics.look({ readLeases, members: [{ nodeId: 2, name: "", roundTripMs: 60 }] } as unknown as ClusterStatus);
  metrics.performing({ type: "send", to, messages: [{ type: "MsgHeartbeat" } as PeerMessage] }, 0);
  for (const nowMs of [9, 59]) metrics.received(to, [{ type: "MsgHeartbeatResp" } as PeerMessage], nowMs);
  expect(metricsText([registry.snapshot()])).toContain('strongroom_raft_heartbeat_round_trip_sum{peer="2"} 59\n');
});
