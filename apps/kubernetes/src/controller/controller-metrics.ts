import type { Gauge, Metrics } from "@strongroom/runtime";

export function leaderGauge(metrics: Metrics): Gauge {
  return metrics.gauge("strongroom_controller_leader", "1 while this replica of the controller holds the Lease.");
}

export function unansweredGauge(metrics: Metrics): Gauge {
  return metrics.gauge(
    "strongroom_controller_unanswered",
    "Objects that this controller leaves alone and no other answers.",
  );
}
