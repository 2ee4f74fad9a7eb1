/**
 * Counters, gauges and histograms in the Prometheus text format. The part that owns a metric creates it once and keeps
 * it; creating the same name again returns the same metric.
 */
import type { Clock } from "./clock.ts";
import { type ConditionKind, type ConditionState, NodeCondition } from "./condition.ts";

export type Labels = Readonly<Record<string, string>>;

export interface Counter {
  add(amount?: number): void;
}

export interface Gauge {
  set(value: number): void;
  /** Ends the series, for instance when its label names something that no longer exists. */
  remove(): void;
}

export interface Histogram {
  /** `value` is in the unit that the metric's name ends in. */
  observe(value: number): void;
}

export interface Metrics {
  counter(name: string, help: string, labels?: Labels): Counter;
  gauge(name: string, help: string, labels?: Labels): Gauge;
  histogram(name: string, help: string, bounds: readonly number[], labels?: Labels): Histogram;
  /** Returns this thread's condition of a kind. It reaches the other threads with the metrics. */
  condition(kind: ConditionKind, clock: Pick<Clock, "wallMs">): NodeCondition;
}

type Kind = "counter" | "gauge" | "histogram";

interface Family {
  readonly kind: Kind;
  readonly help: string;
  readonly series: Map<string, Series>;
}

interface Series {
  value: number;
  readonly bounds: readonly number[];
  readonly buckets: number[];
  sum: number;
}

interface SeriesSnapshot extends Readonly<Omit<Series, "buckets">> {
  readonly labels: string;
  readonly buckets: readonly number[];
}

/** All metrics of one thread at one moment, as plain data that can be posted to another thread. */
export interface MetricsSnapshot {
  readonly conditions?: readonly ConditionState[];
  /** The certificates of the API's listeners, which only the main thread knows. */
  readonly certificatePems?: readonly string[];
  /** Set in place of the metrics of a thread that has not answered. */
  readonly isMissing?: true;
  readonly families: readonly {
    readonly name: string;
    readonly kind: "counter" | "gauge" | "histogram";
    readonly help: string;
    readonly series: readonly SeriesSnapshot[];
  }[];
}

/** Keeps all metrics of one thread in memory. The owner of a metric bounds the number of its label values. */
export class MetricsRegistry implements Metrics {
  readonly #families = new Map<string, Family>();
  readonly #conditions = new Map<string, NodeCondition>();

  counter(name: string, help: string, labels: Labels = {}): Counter {
    const series = this.#series("counter", name, help, labels, []);
    return {
      add(amount = 1) {
        series.value += amount;
      },
    };
  }

  gauge(name: string, help: string, labels: Labels = {}): Gauge {
    const series = this.#series("gauge", name, help, labels, []);
    return {
      set(value) {
        series.value = value;
      },
      remove: () => {
        const family = this.#families.get(name);
        for (const [key, one] of family?.series ?? []) if (one === series) family?.series.delete(key);
      },
    };
  }

  histogram(name: string, help: string, bounds: readonly number[], labels: Labels = {}): Histogram {
    const series = this.#series("histogram", name, help, labels, bounds);
    return {
      observe(value) {
        series.value += 1;
        series.sum += value;
        const bucket = bounds.findIndex((bound) => value <= bound);
        if (bucket >= 0) series.buckets[bucket] = (series.buckets[bucket] ?? 0) + 1;
      },
    };
  }

  condition(kind: ConditionKind, clock: Pick<Clock, "wallMs">): NodeCondition {
    const condition = this.#conditions.get(kind.name) ?? new NodeCondition(kind, clock);
    this.#conditions.set(kind.name, condition);
    return condition;
  }

  snapshot(): MetricsSnapshot {
    const families = [...this.#families].map(([name, { kind, help, series }]) => ({
      name,
      kind,
      help,
      series: [...series].map(([labels, one]) => ({ labels, ...one, buckets: [...one.buckets] })),
    }));
    return { families, conditions: [...this.#conditions.values()].map((each) => each.state()) };
  }

  #series(kind: Kind, name: string, help: string, labels: Labels, bounds: readonly number[]): Series {
    const family: Family = this.#families.get(name) ?? { kind, help, series: new Map() };
    this.#families.set(name, family);
    const key = Object.entries(labels)
      .map(([label, value]) => `${label}="${value.replaceAll(/[\\"\n]/g, (c) => (c === "\n" ? "\\n" : `\\${c}`))}"`)
      .join(",");
    const series = family.series.get(key) ?? { value: 0, bounds, buckets: bounds.map(() => 0), sum: 0 };
    family.series.set(key, series);
    return series;
  }
}

/**
 * The metrics of several threads in the Prometheus text format 0.0.4. Series with the same name and labels are added
 * up.
 */
export function metricsText(snapshots: readonly MetricsSnapshot[]): string {
  const lines: string[] = [];
  for (const [name, family] of mergeSnapshots(snapshots)) {
    lines.push(`# HELP ${name} ${family.help}`, `# TYPE ${name} ${family.kind}`);
    for (const [labels, series] of family.series) appendSeries(lines, name, labels, family.kind, series);
  }
  return lines.length === 0 ? "" : `${lines.join("\n")}\n`;
}

/** Merges snapshots into families, sorted by name. Series of the same name and labels are added up. */
export function mergeSnapshots(snapshots: readonly MetricsSnapshot[]): readonly (readonly [string, Family])[] {
  const merged = new Map<string, Family>();
  for (const { families } of snapshots) {
    for (const { name, kind, help, series } of families) {
      const family = merged.get(name) ?? { kind, help, series: new Map() };
      merged.set(name, family);
      for (const one of series) family.series.set(one.labels, added(family.series.get(one.labels), one));
    }
  }
  return [...merged].sort(([a], [b]) => (a < b ? -1 : 1));
}

function added(a: Series | undefined, b: SeriesSnapshot): Series {
  if (a === undefined) return { ...b, buckets: [...b.buckets] };
  const buckets = a.buckets.map((count, index) => count + (b.buckets[index] ?? 0));
  return { value: a.value + b.value, sum: a.sum + b.sum, bounds: a.bounds, buckets };
}

function appendSeries(lines: string[], name: string, labels: string, kind: Kind, series: Series): void {
  const braces = labels === "" ? "" : `{${labels}}`;
  if (kind !== "histogram") {
    lines.push(`${name}${braces} ${series.value}`);
    return;
  }
  const separator = labels === "" ? "" : ",";
  let cumulative = 0;
  series.bounds.forEach((bound, index) => {
    cumulative += series.buckets[index] ?? 0;
    lines.push(`${name}_bucket{${labels}${separator}le="${bound}"} ${cumulative}`);
  });
  lines.push(`${name}_bucket{${labels}${separator}le="+Inf"} ${series.value}`);
  lines.push(`${name}_sum${braces} ${series.sum}`, `${name}_count${braces} ${series.value}`);
}
