/**
 * `npm run bench -- cpu`: the CPU time that three nodes spend on a request, and on a second without requests. An earlier
 * release, this tree, this tree with read leases, and OpenBao take turns under wrk's KV reads and writes.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startBao } from "./bao.ts";
import { builtBaseline, builtPackage } from "./built-package.ts";
import { contest, type Entrant, HEADER, type Row } from "./contest.ts";
import { cpuTable } from "./cpu-table.ts";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { startStrongroom } from "./strongroom.ts";
import type { ClusterOptions, Subject } from "./subject.ts";
import { KEYS, kvBody, requireWrk } from "./wrk.ts";

const KV = "/v1/secret/data/bench/%d";

/** In the order of a run. The writes come first, since they also warm up most of the code of a read. */
const ROWS = {
  "write-64": { work: "write", clients: 64 },
  "write-1": { work: "write", clients: 1 },
  "read-64": { work: "read", clients: 64 },
  "read-1": { work: "read", clients: 1 },
  idle: { work: "idle", clients: 0 },
} as const;
const SERVERS = ["baseline", "strongroom", "leases", "openbao"] as const;

type Work = (typeof ROWS)[keyof typeof ROWS]["work"];

/** The share of the warm-up that precedes each kind of work. */
const WARM_UP_SHARE = { write: 1, read: 0.4, idle: 0 } as const;
/** After this time the read leases have lapsed, and the audit heads of the last requests are committed. */
const SETTLE_MS = 4_000;

export async function cpuBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    baseline: ["34e7395f", "a commit, or the directory of a clone whose bundle is built"],
    servers: [SERVERS.join(","), "the clusters that take turns"],
    rows: [Object.keys(ROWS).join(","), "what is measured"],
    seconds: [1, "of load in each round; idle rounds last twice as long"],
    rounds: [3, "for each row, which shows the median"],
    "warm-up": [15, "seconds of writes before; two fifths of it of reads"],
    "base-port": [18_600, "first of the nodes' ports"],
    json: ["bench/results/cpu.json", "where the figures are written"],
  });
  const chosen = choice("rows", values.rows, Object.keys(ROWS) as (keyof typeof ROWS)[]).map((name) => ROWS[name]);
  const servers = choice("servers", values.servers, SERVERS);
  const { baseline, rounds } = values;
  const launchers = servers.map((name) => launcherOf(name, baseline));
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const starts = servers.map((name, i) =>
    start(name, launchers[i], { directory: join(directory, name), basePort: values["base-port"] + 40 * i }),
  );
  const rows: Row[] = [];
  try {
    const subjects = await Promise.all(starts);
    await Promise.all(subjects.map(fill));
    process.stdout.write(`${HEADER}\n`);
    for (const [work, own] of Map.groupBy(chosen, (row) => row.work)) {
      if (work === "idle") await sleep(SETTLE_MS);
      const entrants = subjects.map((subject) => ({ subject, work, recipe: recipeOf(work, subject) }));
      const seconds = values.seconds * (work === "idle" ? 2 : 1);
      const warmUpSeconds = Math.ceil(values["warm-up"] * WARM_UP_SHARE[work]);
      rows.push(
        ...(await contest(entrants, { clients: own.map((row) => row.clients), seconds, rounds, warmUpSeconds })),
      );
    }
  } finally {
    await Promise.allSettled(starts.map(async (starting) => (await starting).close()));
    rmSync(directory, { recursive: true, force: true });
  }
  process.stdout.write(`\n${cpuTable(rows)}\n\n`);
  const failures = rows.reduce((sum, row) => sum + row.failures, 0);
  if (failures > 0) throw new Error(`${failures} requests failed, so the figures are not written`);
  mkdirSync(dirname(values.json), { recursive: true });
  writeFileSync(values.json, `${JSON.stringify({ machine, rows }, undefined, 2)}\n`);
  process.stdout.write(`Written to ${values.json}\n`);
}

/** The names of a list that is separated by commas, in the order of `known`. */
function choice<Name extends string>(option: string, list: string, known: readonly Name[]): Name[] {
  const given = new Set(list.split(","));
  const chosen = known.filter((name) => given.has(name));
  if (chosen.length < given.size) throw new UsageError(`--${option} is a list of ${known.join(", ")}`);
  return chosen;
}

function launcherOf(name: (typeof SERVERS)[number], baseline: string): string | undefined {
  if (name === "openbao") return undefined;
  return name === "baseline" ? builtBaseline(baseline) : builtPackage();
}

async function start(name: string, launcher: string | undefined, place: ClusterOptions): Promise<Subject> {
  return launcher === undefined ? startBao(place) : { ...(await startStrongroom({ ...place, launcher })), name };
}

async function fill({ name, asRoot }: Subject): Promise<void> {
  await inParallel(KEYS, (key) => asRoot("POST", `secret/data/bench/${key}`, JSON.parse(kvBody()) as object));
  if (name === "leases") await asRoot("POST", "sys/storage/raft/read-leases", { enabled: true });
}

function recipeOf(work: Work, { token }: Subject): Entrant["recipe"] {
  if (work === "idle") return "idle";
  return work === "read" ? { method: "GET", path: KV, token } : { method: "POST", path: KV, body: kvBody(), token };
}
