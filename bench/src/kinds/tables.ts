/** The result of `npm run bench -- kinds` in Markdown. */
import {
  keyExchangesText,
  LEASES,
  type Multiple,
  multiples,
  PEER_TITLES,
  type Row,
  ratioText,
  rowOf,
  TITLES,
} from "../contest.ts";
import { median } from "../median.ts";
import { markdownTable } from "../table.ts";
import { KINDS } from "./catalogue.ts";

export const CLIENTS = [1, 16] as const;
/** Only the kinds with a busy row have this many too. */
export const BUSY_CLIENTS = 64;

/** A lower multiple with many clients needs a reason. */
const CLEAR_LEAD = 1.5;

export interface KindsResult {
  readonly keyExchanges: Readonly<Record<string, string>>;
  /** The release of the second cluster; empty if that has read leases instead. */
  readonly baseline: string;
  readonly kinds: Record<string, { readonly seconds: number; readonly rounds: number; readonly rows: readonly Row[] }>;
}

/** Returns the comparisons with the faster peer, the best first. */
export function ranking(result: KindsResult, clients: number): readonly Multiple[] {
  const rows = rankedRows(result).filter((row) => row.clients === clients);
  return multiples(rows).sort((a, b) => b.throughput.median - a.throughput.median);
}

export function kindsHeadline(result: KindsResult): string {
  const [one, many] = [ranking(result, 1), ranking(result, CLIENTS[1])];
  const times = (some: readonly Multiple[]): string => {
    const multiple = middle(some, "throughput");
    // A kind that is behind must not be rounded to 1.0.
    return multiple.toFixed(multiple < 1 ? 2 : 1);
  };
  const of = (name: string): string => times(many.filter(({ work }) => work === name));
  return [
    `- In the median of ${many.length} kinds of request, Strongroom has ${times(many)} times the rate with ${CLIENTS[1]} clients, and ${times(one)} times with one.`,
    `  It is behind on ${many.filter(isBehind).length} of them with ${CLIENTS[1]} clients, and on ${one.filter(isBehind).length} with one.`,
    `- With ${CLIENTS[1]} clients it serves ${of("KV read")} times the reads and ${of("KV write")} times the writes. The kinds range from ${times(many.slice(-1))} times`,
    `  (${many.at(-1)?.work}) to ${times(many.slice(0, 1))} times (${many[0]?.work}).`,
  ].join("\n");
}

export function kindsSummary(result: KindsResult): string {
  const rows = rowsOf(result);
  const table = markdownTable(
    [
      "clients",
      "kinds",
      "behind on",
      "median multiple of the rate",
      "of the work for a CPU-second",
      "for one of the busiest node",
    ],
    CLIENTS.map((clients) => {
      const all = ranking(result, clients);
      const medians = (["throughput", "efficiency", "busiest"] as const).map(
        (key) => `${middle(all, key).toFixed(1)}×`,
      );
      return [clients, all.length, all.filter(isBehind).length, ...medians];
    }),
  );
  const rate = (work: string, clients: number): number => rowOf(rows, "strongroom", work, clients)?.perSecond ?? 0;
  const names = KINDS.map(({ name }) => name);
  const lists = {
    Rounds: [...new Set(Object.values(result.kinds).map(({ rounds, seconds }) => `${rounds} of ${seconds} s`))],
    "Key exchange": [keyExchangesText(result.keyExchanges)],
    [`Slower with ${CLIENTS[1]} clients than with one`]: names.filter((name) => rate(name, CLIENTS[1]) < rate(name, 1)),
    "Failed requests": rows
      .filter(({ failures }) => failures > 0)
      .map(
        ({ failures, subject, work, clients }) =>
          `${failures} of ${TITLES[subject] ?? "the second cluster"} (${work}, ${clients} in flight)`,
      ),
    "Kinds without figures": names.filter((name) => !(name in result.kinds)),
  };
  const lines = Object.entries(lists).map(([title, items]) => `- ${title}: ${items.join("; ") || "none"}.`);
  return [table, "", ...secondClusterLine(result), ...lines].join("\n");
}

/** Lists each kind that is behind with some number of clients, or hardly ahead with many, the weakest first. */
export function behindTable(result: KindsResult): string {
  const all = multiples(rowsOf(result)).sort((a, b) => a.throughput.median - b.throughput.median);
  const lines = [...Map.groupBy(all.filter(isWeak), ({ work }) => work)].map(([name, behind]) => {
    const own = CLIENTS.flatMap((count) => all.filter(({ work, clients }) => work === name && clients === count));
    const reason = KINDS.find((kind) => kind.name === name)?.paysFor ?? generalReason(behind);
    return [name, ...own.map(({ throughput }) => ratioText(throughput)), reason];
  });
  return markdownTable(["kind", "one client", `${CLIENTS[1]} clients`, "reason"], lines);
}

export function ratesTable(result: KindsResult, clients: number): string {
  const rows = rowsOf(result).filter((row) => row.clients === clients);
  const peers = Object.values(PEER_TITLES).map((title) => `${title}'s`);
  return markdownTable(
    ["kind", "multiple", "p99 ms", "a second", ...peers, "CPU µs of the busiest node", ...peers],
    multiples(rows).map(({ work, throughput }) => {
      const each = Object.keys(TITLES).flatMap((subject) => rowOf(rows, subject, work, clients) ?? []);
      const figures = [...each.map((row) => row.perSecond), ...each.map((row) => row.busiestCpuUs)];
      return [work, ratioText(throughput), each[0]?.p99Ms ?? "", ...figures];
    }),
  );
}

/** Gives the medians of the second cluster, if it has served all kinds of the result. */
function secondClusterLine(result: KindsResult): readonly string[] {
  const { baseline } = result;
  const second = baseline === "" ? LEASES : "baseline";
  const rows = rankedRows(result);
  const inOwnPlace = rows.flatMap((row) => {
    if (row.subject === "strongroom") return [];
    return row.subject === second ? { ...row, subject: "strongroom" } : row;
  });
  const all = multiples(inOwnPlace);
  if (all.length === 0 || all.length < multiples(rows).length) return [];
  if (baseline === "") return [`- With read leases, the medians are ${mediansText(all)}.`];
  const gains = multiples(rows, ({ work, clients }) => rowOf(rows, second, work, clients));
  return [
    `- The medians of release ${baseline} are ${mediansText(all)}.\n  Against that release, the medians are ${mediansText(gains)}.`,
  ];
}

function mediansText(all: readonly Multiple[]): string {
  const [one, many] = CLIENTS.map((count) =>
    middle(
      all.filter(({ clients }) => clients === count),
      "throughput",
    ).toFixed(2),
  );
  return `${many} times with ${CLIENTS[1]} clients and ${one} times with one`;
}

function generalReason(behind: readonly Multiple[]): string {
  const inAllRounds = behind.filter(({ throughput }) => throughput.max < 1);
  if (!behind.every(isBehind)) return "not known";
  if (inAllRounds.length === 0) return "the rounds lie on both sides of 1";
  return inAllRounds.every(({ clients }) => clients === 1) ? "a lone client; see below" : "not known";
}

function rowsOf({ kinds }: KindsResult): readonly Row[] {
  return KINDS.flatMap(({ name }) => kinds[name]?.rows ?? []);
}

/** Leaves out the kinds in which the products get their requests through different protocols. */
function rankedRows({ kinds }: KindsResult): readonly Row[] {
  return KINDS.flatMap(({ name, grpc }) => (grpc === undefined ? (kinds[name]?.rows ?? []) : []));
}

function isWeak(multiple: Multiple): boolean {
  return isBehind(multiple) || (multiple.clients === CLIENTS[1] && multiple.throughput.median < CLEAR_LEAD);
}

function isBehind({ throughput }: Multiple): boolean {
  return throughput.median < 1;
}

function middle(some: readonly Multiple[], key: "throughput" | "efficiency" | "busiest"): number {
  return median(some.map((multiple) => multiple[key].median));
}
