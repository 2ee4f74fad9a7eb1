/** What a node reports about itself for `sys/overview`. */
import { type MetricsSnapshot, mergeSnapshots } from "@strongroom/runtime";
import type { JsonMembers } from "../request/request.ts";

interface VitalsParts {
  readonly version: string;
  readonly allMetrics: () => Promise<readonly MetricsSnapshot[]>;
  readonly hostInfo: () => Promise<JsonMembers>;
}

const SUCCESS = /status="(?:[123]\d\d|OK)"/;
const FAILURE = /status="(?:5\d\d|INTERNAL|UNAVAILABLE|UNKNOWN|DATA_LOSS|DEADLINE_EXCEEDED)"/;
/** A missing secret is an answer, not a refusal. */
const MISSING = /status="(?:404|NOT_FOUND)"/;

/** The counts are totals since the node's start. */
export async function vitalsOf({ version, allMetrics, hostInfo }: VitalsParts): Promise<JsonMembers> {
  const families = new Map(mergeSnapshots(await allMetrics()));
  const series = (name: string) => [...(families.get(name)?.series ?? [])];
  const responses = (counts: (labels: string) => boolean): number =>
    series("strongroom_responses_total").reduce((sum, [labels, { value }]) => (counts(labels) ? sum + value : sum), 0);
  const latency = series("vault_core_handle_request")[0]?.[1];
  const [disk] = ((await hostInfo())["disk"] ?? []) as readonly { readonly total: number; readonly free: number }[];
  return {
    version,
    disk_total_bytes: disk?.total ?? 0,
    disk_free_bytes: disk?.free ?? 0,
    disk_low: series("strongroom_disk_low").some(([, { value }]) => value > 0),
    responses: responses(() => true),
    refusals: responses((labels) => ![SUCCESS, FAILURE, MISSING].some((kind) => kind.test(labels))),
    failures: responses((labels) => FAILURE.test(labels)),
    latency_bounds_ms: latency?.bounds ?? [],
    latency_counts: latency?.buckets ?? [],
  };
}
