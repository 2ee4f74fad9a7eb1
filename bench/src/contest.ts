/** Several servers under the same load, row by row, with what each request costs them. */
import { present } from "@strongroom/runtime";
import { processCpuUs } from "./process-cpu.ts";
import type { Servers } from "./subject.ts";
import { type LoadResult, type Recipe, wrkRecipe } from "./wrk.ts";

export interface Row extends LoadResult {
  readonly subject: string;
  readonly work: string;
  readonly clients: number;
  /** CPU of all servers over the run, per request. */
  readonly serverCpuUs: number;
}

/** A server that takes part in the comparison. */
export interface Entrant {
  readonly subject: Servers;
  readonly work: string;
  readonly recipe: Recipe;
}

export const HEADER =
  "server      work           clients   per second      p50 ms      p99 ms  server µs/request  failures";

/** For a server without a just-in-time compiler, to fill its caches. */
const PEER_WARM_UP_SECONDS = 3;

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
  const rows: Row[] = [];
  for (const { subject, recipe } of entrants) {
    const seconds = subject.name === "strongroom" ? options.warmUpSeconds : PEER_WARM_UP_SECONDS;
    await wrkRecipe({ targets: subject.targets, clients: 32, seconds, recipe });
  }
  for (const clients of options.clients) {
    const runs = new Map<Entrant, Row[]>(entrants.map((entrant) => [entrant, []]));
    for (let round = 0; round < (options.rounds ?? 1); round++) {
      for (const [entrant, own] of runs) own.push(await run(entrant, clients, options.seconds));
    }
    const medians = [...runs.values()].map(medianRow);
    process.stdout.write(`${medians.map(line).join("\n")}\n`);
    rows.push(...medians);
  }
  return rows;
}

async function run({ subject, work, recipe }: Entrant, clients: number, seconds: number): Promise<Row> {
  const cpu = (): number => subject.pids().reduce((sum, pid) => sum + processCpuUs(pid), 0);
  const before = cpu();
  const result = await wrkRecipe({ targets: subject.targets, clients, seconds, recipe });
  const serverCpuUs = (cpu() - before) / Math.max(1, result.perSecond * seconds);
  return { subject: subject.name, work, clients, ...result, serverCpuUs };
}

/** The round with the median CPU time, and the failures of all rounds. */
function medianRow(rounds: readonly Row[]): Row {
  const middle = rounds.toSorted((a, b) => a.serverCpuUs - b.serverCpuUs)[Math.floor(rounds.length / 2)];
  return { ...present(middle, "a contest has a round"), failures: rounds.reduce((sum, row) => sum + row.failures, 0) };
}

function line({ subject, work, clients, perSecond, p50Ms, p99Ms, serverCpuUs, failures }: Row): string {
  const numbers = [perSecond.toFixed(0).padStart(12), p50Ms.toFixed(2).padStart(11), p99Ms.toFixed(2).padStart(11)];
  return `${subject.padEnd(11)} ${work.padEnd(14)} ${String(clients).padStart(7)} ${numbers.join(" ")} ${serverCpuUs.toFixed(0).padStart(18)} ${String(failures).padStart(9)}`;
}

/** By work and clients: the multiple of the peer's throughput, and of its work for each server core-second. */
export function comparison(rows: readonly Row[]): string {
  const lines = rows
    .filter(({ subject }) => subject === "strongroom")
    .flatMap((own) => {
      const peer = rowOf(rows, "openbao", own.work, own.clients);
      if (peer === undefined) return [];
      const speed = (own.perSecond / peer.perSecond).toFixed(1);
      const work = (peer.serverCpuUs / own.serverCpuUs).toFixed(1);
      return [
        `${own.work.padEnd(14)} ${String(own.clients).padStart(7)} ${`${speed}×`.padStart(14)} ${`${work}×`.padStart(28)}`,
      ];
    });
  return lines.length === 0
    ? ""
    : `work           clients     throughput   work a server core-second\n${lines.join("\n")}\n`;
}

export function rowOf(rows: readonly Row[], subject: string, work: string, clients: number): Row | undefined {
  return rows.find((row) => row.subject === subject && row.work === work && row.clients === clients);
}
