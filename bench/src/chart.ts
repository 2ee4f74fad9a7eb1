/** Draws multiples of the faster peer's rate as SVG: a row for each kind, and a panel for each number of clients. */
import type { Multiple } from "./contest.ts";

const TITLE = "Requests a second, as a multiple of the faster of OpenBao and Vault";
const LEFT = 190;
const PANEL = 330;
/** The room for a panel's column of numbers. */
const VALUES = 56;
const TOP = 108;
const ROW = 19;
const MARGIN = 20;

/** The chart has a dark variant, for pages that follow the reader's colour scheme. */
const STYLE = `text { font: 13px system-ui, sans-serif; fill: #1f2328 }
.title { font-size: 16px; font-weight: 600 } .note { fill: #59636e } .value { font-weight: 600 }
.page { fill: #fff } .ahead { fill: #6ea3f5 } .behind { fill: #e8883a } .grid { stroke: #e4e8ec } .mark { stroke: #1f2328; fill: none }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc } .note { fill: #9198a1 } .page { fill: #0d1117 } .grid { stroke: #262c36 } .mark { stroke: #f0f6fc }
}`;

/** The first panel sets the order of the rows. The scale is logarithmic, so half the rate is as far from 1 as twice the rate. */
export function chartOf(panels: readonly (readonly Multiple[])[]): string {
  const works = panels[0]?.map(({ work }) => work) ?? [];
  const powers = panels.flat().map(({ throughput }) => Math.log2(throughput.median));
  const [low, high] = [Math.floor(Math.min(-1, ...powers)), Math.ceil(Math.max(1, ...powers))];
  const [width, end] = [LEFT + panels.length * PANEL, TOP + works.length * ROW];
  const y = (work: string): number => TOP + (works.indexOf(work) + 0.5) * ROW;
  const x = (ratio: number): number => {
    const share = Math.min(1, Math.max(0, (Math.log2(ratio) - low) / (high - low)));
    return Math.round(VALUES + share * (PANEL - VALUES - MARGIN));
  };
  const grid = Array.from({ length: high - low + 1 }, (_, i) => 2 ** (low + i)).flatMap((ratio) => [
    `<path class="${ratio === 1 ? "mark" : "grid"}" d="M${x(ratio)} ${TOP}V${end}"/>`,
    `<text class="note" x="${x(ratio)}" y="${TOP - 8}" text-anchor="middle">${ratio < 1 ? `1/${1 / ratio}` : ratio}</text>`,
  ]);
  const bar = ({ work, throughput: { median, min, max } }: Multiple): string =>
    [
      `<text x="${VALUES - 8}" y="${y(work) + 4}" text-anchor="end">${median.toFixed(2)}</text>`,
      `<path class="${median < 1 ? "behind" : "ahead"}" d="M${x(1)} ${y(work) - 6}H${x(median)}v12H${x(1)}z"/>`,
      `<path class="mark" d="M${x(min)} ${y(work)}H${x(max)}"/>`,
    ].join("");
  const groups = panels.flatMap((bars, i) => [
    `<g transform="translate(${LEFT + i * PANEL})">`,
    `<text class="value" x="${x(1)}" y="${TOP - 28}" text-anchor="middle">${bars[0]?.clients === 1 ? "one client" : `${bars[0]?.clients} clients`}</text>`,
    ...grid,
    ...bars.map(bar),
    "</g>",
  ]);
  const labels = works.map((work) => `<text x="${LEFT}" y="${y(work) + 4}" text-anchor="end">${work}</text>`);
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${end + MARGIN}" width="${width}" role="img">
<title>${TITLE}</title>
<style>${STYLE}</style>
<rect class="page" width="100%" height="100%"/>
<text class="title" x="16" y="28">${TITLE}</text>
<text class="note" x="16" y="48">A bar is the median of the rounds, and a line is their range. Strongroom is faster to the right of 1.</text>
${[...labels, ...groups].join("\n")}
</svg>
`;
}
