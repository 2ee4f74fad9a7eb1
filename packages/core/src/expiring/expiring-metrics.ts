/** Counts the entries of `sys/expiring` in all namespaces. Only the leader reports them, so that values can be added up. */
import { type Gauge, HOUR_MS, type Metrics } from "@strongroom/runtime";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { ROOT_NAMESPACE } from "../common/namespace.ts";
import { type Entry, type EntryKind, OPERATOR, type Source } from "./entry.ts";

const WINDOWS_H = [0, 168, 720];
/** A source rests for a multiple of the time that its search took, so a large cluster counts less often. */
const REST_FACTOR = 200;
/** These labels come from clients, so their number is bounded. */
const NAMED_WAITS_MAX = 20;

interface Counted {
  readonly source: Source;
  readonly gauges: readonly { readonly kind: EntryKind; readonly hours: number; readonly gauge: Gauge }[];
  countAtMs: number;
}

export class ExpiringCounter implements BackgroundTask {
  readonly name = "expiring-counter";
  readonly everyMs = 10_000;
  readonly #counted: readonly Counted[];
  readonly #metrics: Metrics;
  #waits: readonly Gauge[] = [];

  constructor(sources: readonly Source[], metrics: Metrics) {
    this.#metrics = metrics;
    const gaugeOf = (kind: EntryKind, hours: number): Gauge =>
      metrics.gauge(
        "strongroom_expiring",
        "Entries of sys/expiring that are due within 0h, 168h or 720h, in all namespaces; reported by the leader.",
        { kind, within: `${hours}h` },
      );
    this.#counted = sources.map((source) => ({
      source,
      gauges: source.kinds.flatMap((kind) => WINDOWS_H.map((hours) => ({ kind, hours, gauge: gaugeOf(kind, hours) }))),
      countAtMs: Number.NEGATIVE_INFINITY,
    }));
  }

  async run(store: LeaderStore): Promise<void> {
    for (const counted of this.#counted) {
      const startMs = store.monotonicMs();
      if (startMs < counted.countAtMs) continue;
      // A search that throws holds up no other source in the next pass.
      counted.countAtMs = startMs + counted.source.countEveryMs;
      const waits = await count(store, counted);
      if (counted.source.kinds.includes("waiting_rotation")) this.#nameWaits(waits);
      counted.countAtMs += Math.min(HOUR_MS, REST_FACTOR * (store.monotonicMs() - startMs));
    }
  }

  standBy(): void {
    for (const counted of this.#counted) {
      counted.countAtMs = Number.NEGATIVE_INFINITY;
      for (const { gauge } of counted.gauges) gauge.set(0);
    }
    this.#nameWaits([]);
  }

  #nameWaits(entries: readonly Entry[]): void {
    for (const gauge of this.#waits) gauge.remove();
    const help =
      "1 for each of the first 20 rotations that wait for consumers, five of which detail names; reported by the leader.";
    this.#waits = entries.map(({ name: role, detail }) =>
      this.#metrics.gauge("strongroom_rotation_waiting", help, { role, detail }),
    );
    for (const gauge of this.#waits) gauge.set(1);
  }
}

/** Returns the first rotations that wait for their consumers. */
async function count(store: LeaderStore, { source, gauges }: Counted): Promise<readonly Entry[]> {
  const nowMs = store.nowMs();
  const untilMs = nowMs + Math.max(...WINDOWS_H) * HOUR_MS;
  const totals = gauges.map((each) => ({ ...each, total: 0 }));
  const waits: Entry[] = [];
  const add = (entry: Entry): void => {
    const { kind, timeMs = nowMs } = entry;
    if (kind === "waiting_rotation" && waits.length < NAMED_WAITS_MAX) waits.push(entry);
    for (const each of totals) if (each.kind === kind && timeMs <= nowMs + each.hours * HOUR_MS) each.total++;
  };
  await store.readLocally((tx) =>
    source.search({ tx, namespace: ROOT_NAMESPACE, nowMs, untilMs, viewer: OPERATOR, add, warn: () => undefined }),
  );
  if (!store.isCurrent()) return [];
  for (const { gauge, total } of totals) gauge.set(total);
  return waits;
}
