/** Draws multiples of the faster peer's throughput as an SVG bar chart, with the range of the rounds. */
import { type Multiple, PEER_TITLES } from "./contest.ts";

const WIDTH = 720;
const LEFT = 220;
const RIGHT = 120;
const TOP = 72;
const ROW = 28;
const BOTTOM = 36;

/** The chart has a dark variant, for pages that follow the reader's colour scheme. */
const STYLE = `text { font: 13px system-ui, sans-serif; fill: #1f2328 }
.title { font-size: 16px; font-weight: 600 } .note { fill: #59636e } .value { font-weight: 600 }
.page { fill: #fff } .bar { fill: #2f6feb } .grid { stroke: #e4e8ec } .mark { stroke: #1f2328; fill: none }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc } .note { fill: #9198a1 } .page { fill: #0d1117 } .grid { stroke: #262c36 } .mark { stroke: #f0f6fc }
}`;

export function chartOf(bars: readonly Multiple[]): string {
  const highest = Math.max(2, ...bars.map(({ throughput }) => throughput.max));
  const x = (ratio: number): number => Math.round(LEFT + (ratio / highest) * (WIDTH - LEFT - RIGHT));
  const end = TOP + bars.length * ROW;
  const step = 2 * Math.ceil(highest / 16);
  const grid = Array.from({ length: Math.floor(highest / step) }, (_, i) => (i + 1) * step).map(
    (ratio) =>
      `<path class="grid" d="M${x(ratio)} ${TOP}V${end}"/><text class="note" x="${x(ratio)}" y="${end + 20}" text-anchor="middle">${ratio}×</text>`,
  );
  const rows = bars.map(({ peer, work, clients, throughput: { median, min, max } }, i) => {
    const y = TOP + (i + 0.5) * ROW;
    return [
      `<text x="${LEFT - 12}" y="${y + 4}" text-anchor="end">${work}, ${clients} in flight</text>`,
      `<rect class="bar" x="${LEFT}" y="${y - 9}" width="${x(median) - LEFT}" height="18" rx="2"/>`,
      `<path class="mark" d="M${x(min)} ${y - 4}v8m0 -4H${x(max)}m0 -4v8"/>`,
      `<text class="value" x="${x(Math.max(1, max)) + 8}" y="${y + 4}">${median.toFixed(1)}× <tspan class="note">${PEER_TITLES[peer]}</tspan></text>`,
    ].join("");
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${end + BOTTOM}" width="${WIDTH}" role="img">
<title>Throughput as a multiple of the faster peer's</title>
<style>${STYLE}</style>
<rect class="page" width="100%" height="100%"/>
<text class="title" x="16" y="28">Throughput as a multiple of the faster peer's</text>
<text class="note" x="16" y="48">Three nodes with audit: median and range of alternating rounds. The dashed line is the peer.</text>
${[...grid, ...rows].join("\n")}
<path class="mark" stroke-dasharray="3 3" d="M${x(1)} ${TOP - 6}V${end + 4}"/>
</svg>
`;
}
