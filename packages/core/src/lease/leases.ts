/** Connects the parts of the leases, and lists their background tasks. */
import type { Metrics, RuntimeParts } from "@strongroom/runtime";
import type { ReplicatedStore } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { expiryWorker } from "./expiry-worker.ts";
import { LaneHealth } from "./lane-health.ts";
import { LeaseCounter } from "./lease-counter.ts";
import { LeaseInternals } from "./lease-internals.ts";
import { LeaseManager, type LeaseManagerParts } from "./lease-manager.ts";
import { type LeaseMetrics, leaseMetrics } from "./lease-metrics.ts";
import { LeaseRetrier } from "./lease-retrier.ts";
import { LeaseRevoker, type LeaseRevokerParts } from "./lease-revoker.ts";
import { LeaseRows } from "./lease-rows.ts";
import { LeaseTasks } from "./lease-tasks.ts";
import { ParkedLeases } from "./parked-leases.ts";

export interface LeasesParts
  extends RuntimeParts,
    Pick<LeaseRevokerParts, "tokens" | "context" | "onWorked">,
    Pick<LeaseManagerParts, "barrier" | "mounts" | "leaseQuotas" | "bounds" | "entropy"> {
  readonly store: Pick<ReplicatedStore, "logTimeMs">;
  readonly namespaces: NamespaceStore;
  readonly keys: NamespaceKeys;
  readonly metrics: Metrics;
}

export interface Leases {
  readonly manager: LeaseManager;
  readonly rows: LeaseRows;
  readonly internals: LeaseInternals;
  readonly tasks: LeaseTasks;
  readonly revoker: Pick<LeaseRevoker, "someLease">;
  readonly metrics: LeaseMetrics;
  /** Register these with the background work. */
  readonly background: readonly BackgroundTask[];
}

export function createLeases(parts: LeasesParts): Leases {
  const { barrier } = parts;
  const metrics = leaseMetrics(parts.metrics);
  const rows = new LeaseRows(barrier);
  const nowMs = (): number => parts.store.logTimeMs();
  const internals = new LeaseInternals(barrier, parts.keys);
  const parked = new ParkedLeases({ ...parts, rows, metrics });
  const health = new LaneHealth(parts.clock);
  const revoker = new LeaseRevoker({ ...parts, rows, internals, parked, health, metrics });
  const manager = new LeaseManager({ ...parts, rows, internals, metrics, nowMs });
  const tasks = new LeaseTasks({ ...parts, rows, manager });
  const worker = expiryWorker({ rows, revoker, metrics, timers: parts.timers, nowMs });
  const retrier = new LeaseRetrier({ rows, revoker, health, timers: parts.timers });
  const background = [worker, retrier, tasks, parked, new LeaseCounter(metrics)];
  return { manager, rows, internals, tasks, revoker, metrics, background };
}
