/**
 * `npm run bench -- soak`: an hour of mixed load on three nodes, with watches, expiring tokens and failovers. Samples the
 * memory, open files and disk of each node, and judges on the one that is never restarted whether they level off.
 */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { StrongroomClient } from "@strongroom/client";
import { machine } from "./machine.ts";
import { openLoop } from "./open-loop.ts";
import { benchOptions } from "./options.ts";
import { childrenCpuUs, processCpuUs } from "./process-cpu.ts";
import { Failovers, SURVIVOR } from "./soak/failovers.ts";
import { KEYS, MixedLoad, TOKEN_TTL_SECONDS } from "./soak/mixed-load.ts";
import { Tally } from "./soak/tally.ts";
import { GROWTH_MAX, QUANTITIES, type Usage, usageOf, type Verdict, verdictsOf } from "./soak/usage.ts";
import { callOf, serversOf } from "./strongroom.ts";
import { prepare } from "./subject.ts";
import { startTable } from "./table.ts";

const MAX_VERSIONS = 5;
const AUDIT_SEGMENT_MIB = 2;
const AUDIT_RETENTION_MIB = 32;
/** The number of writes that the change feed keeps. */
const FEED_WRITES = 100_000;
/** The samples and printed lines of a run of any length. */
const SAMPLES = 360;
const LINES = 20;

export async function soakBench(args: readonly string[]): Promise<void> {
  const options = benchOptions(args, {
    minutes: [60, "of load"],
    writes: [60, "a second; fewer than 56 do not fill the change feed in half an hour"],
    reads: [20, "a second"],
    failover: [180, "seconds between two changes of the leader"],
    launcher: ["", "of the servers, such as lib/bin/strongroom.js; by default this checkout's sources run"],
    "base-port": [26_000, "first of the nodes' ports"],
    json: ["bench/results/soak.json", "where the figures are written, also during the run"],
  });
  const { minutes, writes, reads, failover, launcher, json } = options;
  const seconds = minutes * 60;
  const cluster = await LocalCluster.create({
    directory: mkdtempSync(join(tmpdir(), "strongroom-soak-")),
    temporary: true,
    nodes: 3,
    basePort: options["base-port"],
    config: {
      audit_stream: { segment_size: AUDIT_SEGMENT_MIB * 2 ** 20, retention_size: AUDIT_RETENTION_MIB * 2 ** 20 },
    },
    ...(launcher === "" ? {} : { launcher: resolve(launcher) }),
  });
  try {
    await cluster.up();
    const access = await setUp(cluster);
    const { addresses, ca: caCert, token } = access;
    await using client = await StrongroomClient.connect({ addresses, caCert, token });
    const tally = new Tally();
    const failovers = new Failovers(cluster, tally);
    const load = new MixedLoad({ ...access, targets: () => failovers.targets }, client, tally);
    const save = (figures: object): void => {
      const all = {
        machine,
        minutes,
        writes,
        reads,
        failover,
        done: tally.done,
        errors: tally.errors,
        lost: load.lost,
        ...figures,
      };
      mkdirSync(dirname(json), { recursive: true });
      writeFileSync(json, `${JSON.stringify(all, undefined, 2)}\n`);
    };
    printBounds(writes);
    await load.fill();
    const [{ samples, lines }] = await Promise.all([
      observe(cluster, seconds, { tally, load, save }),
      load.run({ writes, reads, seconds }),
      // The first change comes after half an interval, so that none coincides with a printed line.
      sleep(Math.min(failover, seconds) * 500).then(() =>
        openLoop({ gapMs: () => failover * 1000, seconds: seconds - failover / 2 }, () => failovers.next()),
      ),
    ]);
    await load.readBack();
    load.close();
    const verdicts = samples.map(verdictsOf);
    const warnings = warningsOf(cluster);
    save({ lines, verdicts, warnings });
    printVerdicts(verdicts);
    printCounts("Done", tally.done);
    printCounts("Errors", tally.errors);
    printCounts("Warnings and errors in the servers' logs", warnings);
    process.stdout.write(`\nAcknowledged writes lost: ${load.lost}\n`);
    if (load.lost > 0 || verdicts[SURVIVOR]?.some(({ levelled }) => !levelled)) process.exitCode = 1;
  } finally {
    await cluster.close();
  }
}

async function setUp(cluster: LocalCluster) {
  // A device's own file is the operator's to rotate. The nodes keep their streams in any case.
  const prepared = await prepare(callOf(cluster, 0), "discard");
  await prepared.asRoot("POST", "auth/approle/role/bench", { token_ttl: TOKEN_TTL_SECONDS });
  await prepared.asRoot("POST", "secret/config", { max_versions: MAX_VERSIONS });
  const addresses = cluster.nodes.map(({ grpcAddress }) => grpcAddress);
  return { ...prepared, addresses, ca: readFileSync(cluster.caCertificateFile, "utf8") };
}

function printBounds(writes: number): void {
  const feedMinutes = Math.min(60, FEED_WRITES / writes / 60).toFixed(0);
  process.stdout.write(
    `Bounds set for this run: max_versions ${MAX_VERSIONS} on ${KEYS} secrets; tokens live ${TOKEN_TTL_SECONDS} s; ` +
      `audit streams have segment_size ${AUDIT_SEGMENT_MIB} MiB and retention_size ${AUDIT_RETENTION_MIB} MiB.\n` +
      "Fixed bounds: the retained log; idempotency rows live about 21 minutes; " +
      `the change feed is full after ${feedMinutes} minutes.\n` +
      `The lines show node-${SURVIVOR}, which is never restarted, and the CPU time of all nodes and the load.\n`,
  );
}

/** Samples all nodes, and prints and saves a line at intervals. The samples are by node and then by time. */
async function observe(
  cluster: LocalCluster,
  seconds: number,
  { tally, load, save }: { readonly tally: Tally; readonly load: MixedLoad; readonly save: (figures: object) => void },
) {
  const print = startTable(["minute", ...QUANTITIES.map(({ label }) => label), "requests", "errors", "lost", "cores"]);
  const samples = cluster.nodes.map(() => [] as (Usage | undefined)[]);
  const lines: { readonly minute: number; readonly nodes: readonly (Usage | undefined)[] }[] = [];
  const total = (counts: Readonly<Record<string, number>>): number => Object.values(counts).reduce((a, b) => a + b, 0);
  const cpuUs = (): number =>
    [process.pid, ...serversOf(cluster).pids()].reduce((sum, pid) => sum + processCpuUs(pid), childrenCpuUs());
  const startMs = performance.now();
  let previousCpuUs = cpuUs();
  for (let sample = 1; sample <= SAMPLES; sample++) {
    await sleep(Math.max(0, startMs + (sample * seconds * 1000) / SAMPLES - performance.now()));
    const nodes = cluster.nodes.map(usageOf);
    for (const [node, usage] of nodes.entries()) samples[node]?.push(usage);
    if (sample % (SAMPLES / LINES) !== 0) continue;
    const minute = (sample * seconds) / SAMPLES / 60;
    const cores = (cpuUs() - previousCpuUs) / ((seconds / LINES) * 1e6);
    previousCpuUs = cpuUs();
    const usage = QUANTITIES.map(({ key }) => nodes[SURVIVOR]?.[key] ?? "-");
    print([minute, ...usage, total(tally.done), total(tally.errors), load.lost, cores.toFixed(2)]);
    lines.push({ minute, nodes });
    save({ lines });
  }
  return { samples, lines };
}

/** Counts the lines by their text, and names each kind by its first line with all fields. */
function warningsOf(cluster: LocalCluster): Readonly<Record<string, number>> {
  const lines = cluster.nodes.flatMap(
    ({ logFile }) => readFileSync(logFile, "utf8").match(/\[(?:WARN|ERROR)\].*/g) ?? [],
  );
  const kinds = Map.groupBy(lines, (line) => line.split(":", 1)[0]);
  return Object.fromEntries([...kinds.values()].map((kind) => [kind[0], kind.length]));
}

function printVerdicts(verdicts: readonly (readonly Verdict[])[]): void {
  process.stdout.write(
    `\nThe 90th percentile of each quarter. Level: the last exceeds the third by at most ${GROWTH_MAX * 100} %, ` +
      "or by one step, such as a segment.",
  );
  const print = startTable(["node", "quantity".padStart(14), "first", "second", "third", "last", "level"]);
  for (const [node, ofNode] of verdicts.entries()) {
    for (const { label, quarters, levelled } of ofNode) {
      const verdict = levelled ? "yes" : "no";
      print([`node-${node}`, label, ...quarters, node === SURVIVOR ? verdict : "not judged"]);
    }
  }
}

function printCounts(title: string, counts: Readonly<Record<string, number>>): void {
  const lines = Object.entries(counts).map(([name, count]) => `${String(count).padStart(10)}  ${name}\n`);
  process.stdout.write(`\n${title}:\n${lines.join("") || "      none\n"}`);
}
