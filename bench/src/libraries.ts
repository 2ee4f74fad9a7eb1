/**
 * `npm run bench -- libraries`: the libraries for Node, Go and Python against three nodes, beside node-vault,
 * `hashicorp/vault/api` and hvac against OpenBao.
 * Each load has one client for each node, and shares the machine with the servers. Then one client reads
 * from its cache, and those for Go and Python read and write while the leader is killed.
 * Their loads are in `bench/libraries`.
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { startBao } from "./bao.ts";
import { comparison, contest, type Entrant, HEADER, type LoadSize } from "./contest.ts";
import { inParallel } from "./in-parallel.ts";
import { libraryLoad, nodeVaultLoad } from "./library-load.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { callOf, serversOf } from "./strongroom.ts";
import { prepare, type Subject } from "./subject.ts";
import { KEYS, kvBody, type LoadResult } from "./wrk.ts";

const ROOT = resolve(import.meta.dirname, "../..");
const LOADS = join(ROOT, "bench/libraries");
const CLIENTS = 64;

type Language = "go" | "python" | "asyncio";
type Work = "read" | "peer" | "cached" | "failover";
type Result = LoadResult & { readonly maxMs: number };
/** Runs a load in a process of its own. `onStart` is called when its clients exist. */
type Run = (language: Language, work: Work, size: LoadSize, onStart?: () => void) => Promise<Result>;

const LANGUAGES: readonly Language[] = ["go", "python", "asyncio"];

export async function librariesBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    seconds: [2, "of load in each round"],
    rounds: [3, "for each row, which shows the median"],
    "warm-up": [15, "seconds of load before; a third of it with each library"],
    kills: [2, "of the leader"],
    "base-port": [17_500, "first of the nodes' ports"],
    json: ["bench/results/libraries.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const basePort = values["base-port"];
  const cluster = await LocalCluster.create({ directory: join(directory, "strongroom"), basePort, nodes: 3 });
  let bao: Subject | undefined;
  try {
    const runner = buildLoads(directory);
    await cluster.up();
    const prepared = await prepare(callOf(cluster, 0), join(directory, "audit.log"));
    const own = { ...serversOf(cluster), ...prepared, ca: readFileSync(cluster.caCertificateFile, "utf8") };
    bao = await startBao({ directory: join(directory, "bao"), basePort: basePort + 40 });
    for (const { asRoot } of [own, bao]) {
      await inParallel(KEYS, (key) => asRoot("POST", `secret/data/bench/${key}`, JSON.parse(kvBody()) as object));
    }
    const entrant = (subject: Subject, language: Language): Entrant => ({
      subject,
      work: language,
      recipe: (size) => runner(subject)(language, subject === own ? "read" : "peer", size),
    });
    const entrants = [...LANGUAGES.map((each) => entrant(own, each)), entrant(bao, "go"), entrant(bao, "python")];
    const addresses = cluster.nodes.map(({ grpcAddress }) => grpcAddress);
    for (const operation of ["read", "write"] as const) {
      const work = `node ${operation}`;
      entrants.push({ subject: own, work, recipe: libraryLoad({ ...own, addresses }, operation) });
      entrants.push({ subject: bao, work, recipe: nodeVaultLoad(bao, operation) });
    }
    process.stdout.write(`${HEADER}\n`);
    const rows = await contest(entrants, { ...values, clients: [CLIENTS], warmUpSeconds: values["warm-up"] });
    // hvac has no interface for asyncio.
    const peerOf = ({ work }: { work: string }) =>
      rows.find((row) => row.subject === "openbao" && row.work === (work === "asyncio" ? "python" : work));
    process.stdout.write(`\n${comparison(rows, peerOf)}\n`);
    await bao.close();
    bao = undefined;

    const cached = await cachedReads(runner(own));
    const failovers = [];
    for (let kill = 0; kill < values.kills; kill++) failovers.push(...(await failover(cluster, runner(own))));
    const figures = { machine, loadAverage: loadavg()[0], rows, cached, failovers };
    mkdirSync(dirname(values.json), { recursive: true });
    writeFileSync(values.json, `${JSON.stringify(figures, undefined, 2)}\n`);
  } finally {
    await Promise.all([cluster.close(), bao?.close()]);
    rmSync(directory, { recursive: true, force: true });
  }
}

function buildLoads(directory: string): (subject: Subject) => Run {
  const binary = join(directory, "load");
  const python = execFileSync(join(ROOT, "test/programs/python.sh"), { encoding: "utf8" }).trim();
  execFileSync("go", ["build", "-o", binary], { cwd: LOADS, env: { ...process.env, CGO_ENABLED: "0" } });
  return ({ name, targets, ca, token }) => {
    const caFile = join(directory, `${name}.pem`);
    writeFileSync(caFile, ca);
    const PYTHONPATH = join(ROOT, "packages/client-python/src");
    const env = { VAULT_ADDR: targets.join(","), VAULT_CACERT: caFile, VAULT_TOKEN: token, PYTHONPATH };
    return async (language, work, { clients, seconds, leadInSeconds = 0 }, onStart) => {
      const args = [work, clients, seconds, leadInSeconds, language].map(String);
      const [program, ...script] = language === "go" ? [binary] : [python, join(LOADS, "load.py")];
      const child = spawn(program, [...script, ...args], { env, stdio: ["ignore", "pipe", "inherit"] });
      for await (const line of createInterface(child.stdout)) {
        if (line !== "started") return JSON.parse(line) as Result;
        onStart?.();
      }
      throw new Error(`the load in ${language} has failed`);
    };
  };
}

/** The time includes that of the measuring loop. */
async function cachedReads(run: Run): Promise<object[]> {
  const figures = [];
  for (const language of LANGUAGES) {
    const { perSecond, failures } = await run(language, "cached", { clients: 1, seconds: 6, leadInSeconds: 5 });
    process.stdout.write(`${language.padEnd(8)} cached read ${(1e6 / perSecond).toFixed(2)} µs\n`);
    figures.push({ language, readUs: 1e6 / perSecond, failures });
  }
  return figures;
}

async function failover(cluster: LocalCluster, run: Run): Promise<object[]> {
  const loads = LANGUAGES.map((language) => {
    const { promise: started, resolve: onStart } = Promise.withResolvers<void>();
    const result = run(language, "failover", { clients: 4, seconds: 7 }, onStart);
    return { language, result, started: Promise.race([started, result]) };
  });
  await Promise.all(loads.map(({ started }) => started));
  await sleep(1000);
  const leader = await cluster.leader();
  await cluster.kill(leader);
  const figures = [];
  for (const { language, result } of loads) {
    const { maxMs, failures } = await result;
    process.stdout.write(
      `${language.padEnd(8)} leader killed: ${failures} failed, longest call ${maxMs.toFixed(0)} ms\n`,
    );
    figures.push({ language, longestCallMs: maxMs, failures });
  }
  await cluster.restart(leader);
  await cluster.openNode(leader);
  return figures;
}
