/** Several servers under the same load, in alternating rounds, with what each request costs them. */
import { setTimeout as sleep } from "node:timers/promises";
import { median } from "./median.ts";
import { processCpuUs, threadsCpuUs } from "./process-cpu.ts";
import type { Servers } from "./subject.ts";
import { type LoadResult, type Recipe, wrkRecipe } from "./wrk.ts";

interface Round extends Omit<LoadResult, "requests"> {
  /** CPU of all servers over the run, per request. */
  readonly serverCpuUs: number;
}

/** The medians of the rounds, with the failures of all. */
export interface Row extends Round {
  readonly subject: string;
  readonly work: string;
  readonly clients: number;
  readonly rounds: readonly Round[];
}

export interface LoadSize {
  readonly clients: number;
  readonly seconds: number;
  /** The first of the `seconds`, which the rate leaves out. */
  readonly leadInSeconds?: number;
}

/** Keeps so many requests in flight for so long. */
export type Load = (size: LoadSize) => Promise<LoadResult>;

/** A server that takes part in the comparison. */
export interface Entrant {
  readonly subject: Servers;
  readonly work: string;
  /** The request for wrk, or another client. For idle servers, a second counts as one request. */
  readonly recipe: Recipe | Load | "idle";
}

/** The median and the range of a ratio over the rounds. */
interface Ratio {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

/** Maps a subject's name to the title of its column. */
export const PEER_TITLES: Readonly<Record<string, string>> = { openbao: "OpenBao", vault: "Vault" };

export const HEADER =
  "server      work           clients   per second      p50 ms      p99 ms  server µs/request  failures";

/** For a server without a just-in-time compiler, to fill its caches. */
const PEER_WARM_UP_SECONDS = 3;
/** Many TLS handshakes would take a tenth of a round, and favour a client that needs few connections. */
const LEAD_IN_SECONDS = 1;
/** The time for a paused cluster to hear its members again. */
const RESUME_MS = 300;

export interface ContestOptions {
  readonly clients: readonly number[];
  readonly seconds: number;
  /** How often each row is measured; once by default. */
  readonly rounds?: number;
  /** Of Strongroom, which V8 compiles during the first minute of a process. */
  readonly warmUpSeconds: number;
}

/** Prints and returns a row for each server and number of clients. The servers take turns. */
export async function contest(entrants: readonly Entrant[], options: ContestOptions): Promise<readonly Row[]> {
  const alone = turnsOf(entrants);
  const rows: Row[] = [];
  try {
    for (const entrant of entrants) {
      // Another client than wrk runs mostly the server's code that wrk has warmed up.
      const own = typeof entrant.recipe === "function" ? Math.ceil(options.warmUpSeconds / 3) : options.warmUpSeconds;
      if (own === 0) continue;
      await alone(entrant.subject);
      await run(entrant, 32, isStrongroom(entrant.subject) ? own : Math.min(own, PEER_WARM_UP_SECONDS));
    }
    for (const clients of options.clients) {
      const runs = new Map<Entrant, Round[]>(entrants.map((entrant) => [entrant, []]));
      for (let round = 0; round < (options.rounds ?? 1); round++) {
        for (const [entrant, own] of round % 2 === 0 ? runs : [...runs].toReversed()) {
          await alone(entrant.subject);
          own.push(await run(entrant, clients, options.seconds));
        }
      }
      const medians = [...runs].map(([entrant, rounds]) => medianRow(entrant, clients, rounds));
      process.stdout.write(`${medians.map(line).join("\n")}\n`);
      rows.push(...medians);
    }
  } finally {
    await alone(undefined);
  }
  return rows;
}

/**
 * Returns a function that pauses all clusters of Strongroom but one, or none. Their heartbeats would take CPU time from
 * a peer. OpenBao and Vault use little while idle, and would elect another leader after a pause.
 */
export function turnsOf(
  entrants: readonly Pick<Entrant, "subject">[],
): (running: Servers | undefined) => Promise<void> {
  const clusters = new Set(entrants.map(({ subject }) => subject).filter(isStrongroom));
  return async (running) => {
    for (const subject of clusters) {
      for (const pid of subject.pids()) process.kill(pid, (running ?? subject) === subject ? "SIGCONT" : "SIGSTOP");
    }
    await sleep(RESUME_MS);
  };
}

function isStrongroom({ name }: Servers): boolean {
  return name === "strongroom" || name === "baseline" || name === "leases";
}

async function run({ subject, recipe }: Entrant, clients: number, seconds: number): Promise<Round> {
  if (recipe === "idle") return idle(subject, seconds);
  const cpu = (): number => subject.pids().reduce((sum, pid) => sum + processCpuUs(pid), 0);
  const leadInSeconds = clients > 1 ? LEAD_IN_SECONDS : 0;
  const size = { clients, seconds: leadInSeconds + seconds, leadInSeconds };
  const [before, result] = await Promise.all([
    sleep(leadInSeconds * 1000).then(cpu),
    typeof recipe === "function" ? recipe(size) : wrkRecipe({ ...size, targets: subject.targets, recipe }),
  ]);
  const { requests = result.perSecond * seconds, ...figures } = result;
  return { ...figures, serverCpuUs: (cpu() - before) / Math.max(1, requests) };
}

async function idle(subject: Servers, seconds: number): Promise<Round> {
  const cpu = (): number => subject.pids().reduce((sum, pid) => sum + threadsCpuUs(pid), 0);
  const before = cpu();
  await sleep(seconds * 1000);
  return { perSecond: 0, p50Ms: 0, p99Ms: 0, failures: 0, serverCpuUs: (cpu() - before) / seconds };
}

function medianRow({ subject, work }: Entrant, clients: number, rounds: readonly Round[]): Row {
  const middle = (key: keyof Round): number => median(rounds.map((round) => round[key]));
  return {
    subject: subject.name,
    work,
    clients,
    perSecond: middle("perSecond"),
    p50Ms: middle("p50Ms"),
    p99Ms: middle("p99Ms"),
    serverCpuUs: middle("serverCpuUs"),
    failures: rounds.reduce((sum, round) => sum + round.failures, 0),
    rounds,
  };
}

function line({ subject, work, clients, perSecond, p50Ms, p99Ms, serverCpuUs, failures }: Row): string {
  const numbers = [perSecond.toFixed(0).padStart(12), p50Ms.toFixed(2).padStart(11), p99Ms.toFixed(2).padStart(11)];
  return `${subject.padEnd(11)} ${work.padEnd(14)} ${String(clients).padStart(7)} ${numbers.join(" ")} ${serverCpuUs.toFixed(0).padStart(18)} ${String(failures).padStart(9)}`;
}

/** One row's throughput, and its work for a second of the servers' CPU, as multiples of another's in the same rounds. */
export interface Multiple {
  /** The subject of the other row. */
  readonly peer: string;
  readonly work: string;
  readonly clients: number;
  readonly throughput: Ratio;
  readonly efficiency: Ratio;
}

/** Compares each row of Strongroom with the row that `other` finds for it, by default the faster peer's. */
export function multiples(
  rows: readonly Row[],
  other = (own: Row): Row | undefined => fasterPeer(rows, own),
): Multiple[] {
  return rows.flatMap((own) => {
    const peer = own.subject === "strongroom" ? other(own) : undefined;
    if (peer === undefined) return [];
    const ratio = (of: (round: Round) => number): Ratio => {
      const ratios = own.rounds.map((round, i) => of(round) / of(peer.rounds[i] as Round));
      return { median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) };
    };
    const [throughput, efficiency] = [ratio(({ perSecond }) => perSecond), ratio(({ serverCpuUs }) => 1 / serverCpuUs)];
    return [{ peer: peer.subject, work: own.work, clients: own.clients, throughput, efficiency }];
  });
}

/** Formats `multiples` as a table; empty if there are none. */
export function comparison(...args: Parameters<typeof multiples>): string {
  const text = ({ median, min, max }: Ratio): string => `${median.toFixed(2)}× (${min.toFixed(2)}–${max.toFixed(2)})`;
  const lines = multiples(...args).map(
    ({ work, clients, throughput, efficiency }) =>
      `${work.padEnd(14)} ${String(clients).padStart(7)} ${text(throughput).padStart(22)} ${text(efficiency).padStart(27)}\n`,
  );
  return lines.length === 0
    ? ""
    : `work           clients             throughput   work a server core-second\n${lines.join("")}`;
}

function fasterPeer(rows: readonly Row[], { work, clients }: Row): Row | undefined {
  const peers = Object.keys(PEER_TITLES).flatMap((peer) => rowOf(rows, peer, work, clients) ?? []);
  return peers.toSorted((a, b) => b.perSecond - a.perSecond)[0];
}

export function rowOf(rows: readonly Row[], subject: string, work: string, clients: number): Row | undefined {
  return rows.find((row) => row.subject === subject && row.work === work && row.clients === clients);
}
