/** Requests, errors and latency of the whole cluster, since the page was opened. */
import { type ReactNode, useEffect, useRef, useState } from "react";
import UPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { Sample } from "./overview.ts";

interface Line {
  readonly name: string;
  readonly key: Exclude<keyof Sample, "timeMs">;
  /** A canvas cannot use the theme's variables, so each color suits both light and dark. */
  readonly color: string;
}

const CHARTS: readonly { title: string; unit: string; lines: readonly Line[] }[] = [
  { title: "Requests", unit: "a second", lines: [{ name: "all", key: "responses", color: "#5b74f0" }] },
  {
    title: "Errors",
    unit: "a second",
    lines: [
      { name: "refused", key: "refusals", color: "#d9950f" },
      { name: "failed", key: "failures", color: "#e5484d" },
    ],
  },
  {
    title: "Latency",
    unit: "ms",
    lines: [
      { name: "median", key: "medianMs", color: "#1fa971" },
      { name: "p99", key: "p99Ms", color: "#9469f2" },
    ],
  },
];

const HEIGHT_PX = 130;
const SHORTEST_S = 60;
const AXIS = { stroke: "#858a97", font: "11px Inter, sans-serif", ticks: { show: false } };
const number = new Intl.NumberFormat("en", {
  maximumSignificantDigits: 3,
  maximumFractionDigits: 1,
  roundingPriority: "lessPrecision",
});
const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

export function Charts({ samples }: { readonly samples: readonly Sample[] }): ReactNode {
  return (
    <div className="charts">
      {CHARTS.map((chart) => (
        <Chart key={chart.title} {...chart} samples={samples} />
      ))}
    </div>
  );
}

function Chart({
  title,
  unit,
  lines,
  samples,
}: (typeof CHARTS)[number] & { readonly samples: readonly Sample[] }): ReactNode {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(undefined);
  const [pointed, setPointed] = useState<number | null>();

  useEffect(() => {
    const element = host.current as HTMLElement;
    const chart = new UPlot(
      { ...optionsOf(lines), hooks: { setCursor: [({ cursor }) => setPointed(cursor.idx)] } },
      [[], ...lines.map(() => [])],
      element,
    );
    const resizing = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT_PX }));
    resizing.observe(element);
    plot.current = chart;
    return () => {
      resizing.disconnect();
      chart.destroy();
    };
  }, [lines]);
  useEffect(() => {
    plot.current?.setData([
      samples.map(({ timeMs }) => timeMs / 1000),
      ...lines.map(({ key }) => samples.map((sample) => sample[key])),
    ]);
  }, [lines, samples]);

  const shown = samples.at(pointed ?? -1);
  return (
    <section className="card chart" aria-label={title}>
      <h2>
        {title} <span className="muted small">{unit}</span>
      </h2>
      <div className="row legend">
        {lines.map(({ name, key, color }) => (
          <span key={name}>
            <i style={{ background: color }} />
            <strong>{typeof shown?.[key] === "number" ? number.format(shown[key]) : "–"}</strong>{" "}
            <span className="muted small">{name}</span>
          </span>
        ))}
      </div>
      <div ref={host} aria-hidden="true" />
    </section>
  );
}

function optionsOf(lines: readonly Line[]): UPlot.Options {
  return {
    width: 100,
    height: HEIGHT_PX,
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: { range: (_plot, first, last) => (last === null ? [null, null] : [Math.min(first, last - SHORTEST_S), last]) },
      y: { range: (_plot, _least, most) => [0, Math.max(1, 1.15 * most)] },
    },
    axes: [
      {
        ...AXIS,
        size: 24,
        space: 90,
        grid: { show: false },
        values: (_plot, times) => times.map((time) => clock.format(time * 1000)),
      },
      { ...AXIS, size: 38, space: 26, grid: { stroke: "#858a9726", width: 1 } },
    ],
    series: [
      {},
      ...lines.map(({ color }) => ({
        stroke: color,
        fill: `${color}1c`,
        width: 1.75,
        spanGaps: true,
        points: { show: false },
      })),
    ],
  };
}
