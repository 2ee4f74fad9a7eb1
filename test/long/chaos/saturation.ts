/**
 * `npm run long -- chaos:saturation [--minutes M] [--loops N]`: three nodes under load while busy loops occupy all cores. No
 * leader may be lost: every election here would be a false one. Exit code 1 if there was any. The data is in memory, because a
 * leader rightly hands over when one sync of a real disk takes an election timeout.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { cpus, loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Network, portsOf } from "../../support/network.ts";
import { ChaosCluster } from "./cluster.ts";
import { NodePlace } from "./node-process.ts";
import { isSandboxed, raiseLoopback, runSandboxed } from "./sandbox.ts";

const NODES = 3;
const WRITERS = 4;
const BASE_PORT = 24_600;
const MEMORY = "/dev/shm";
/** Time after the start, whose compilation is a load of its own. */
const SETTLE_MS = 20_000;

interface Stalls {
  readonly times: number;
  readonly longestMs: number;
}

interface Measured {
  readonly elections: number;
  readonly acknowledged: number;
  readonly failed: number;
  readonly load: number;
  /** Pauses of an election timeout or more, as the nodes warn of them. */
  readonly stalls: readonly Stalls[];
}

async function measure(places: readonly NodePlace[], cluster: ChaosCluster, minutes: number): Promise<Measured> {
  const before = { terms: leaderTerms(places), stalls: stallsOf(places).length };
  let stopped = false;
  let acknowledged = 0;
  let failed = 0;
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let n = writer; !stopped; n++) {
      const place = places[n % places.length];
      if (place === undefined) continue;
      const call = { method: "PUT", path: `secret/data/saturation-${writer}`, body: { data: { n } } } as const;
      if ((await cluster.call(place, call)).status === 200) acknowledged++;
      else failed++;
      await sleep(20);
    }
  });
  await sleep(minutes * 60_000);
  const load = loadavg()[0] ?? 0;
  stopped = true;
  await Promise.all(writers);
  const elections = [...leaderTerms(places)].filter((term) => !before.terms.has(term)).length;
  return { elections, acknowledged, failed, load, stalls: stallsOf(places).slice(before.stalls) };
}

/** The `term=N` of every log line in which a node learned of a leader. */
function leaderTerms(places: readonly NodePlace[]): ReadonlySet<number> {
  const lines = places.flatMap(({ logFile }) => [
    ...readFileSync(logFile, "utf8").matchAll(/there is a leader: .*\bterm=(\d+)/g),
  ]);
  return new Set(lines.map(([, term]) => Number(term)));
}

function stallsOf(places: readonly NodePlace[]): readonly Stalls[] {
  return places.flatMap(({ logFile }) =>
    [...readFileSync(logFile, "utf8").matchAll(/thread was blocked.*\btimes=(\d+) longestMs=(\d+)/g)].map(
      ([, times, longestMs]) => ({ times: Number(times), longestMs: Number(longestMs) }),
    ),
  );
}

async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: "string", default: "10" },
      loops: { type: "string", default: String(2 * cpus().length) },
    },
  });
  if (!isSandboxed()) {
    const code = await runSandboxed(args);
    if (code !== undefined) return code;
  } else raiseLoopback();
  const directory = mkdtempSync(join(existsSync(MEMORY) ? MEMORY : tmpdir(), "strongroom-saturation-"));
  const places: NodePlace[] = [];
  // No proxy between the nodes, which could be starved too.
  const network: Network = {
    kind: "proxy",
    host: () => "127.0.0.1",
    clusterAddress: (node) => `127.0.0.1:${portsOf(BASE_PORT, node).cluster}`,
    prefix: () => [],
    cut: () => {},
    delay: () => {},
    heal: () => {},
    close: async () => {},
  };
  for (let place = 0; place < NODES; place++) {
    const dataRoot = join(directory, `disk-${place}`);
    places.push(new NodePlace({ place, directory, dataRoot, basePort: BASE_PORT, network, disk: undefined, seed: 0 }));
  }
  const loops: ChildProcess[] = [];
  // The loops end with this process in any case.
  process.once("exit", () => {
    for (const loop of loops) loop.kill("SIGKILL");
  });
  const cluster = new ChaosCluster(places, network);
  await cluster.up();
  await sleep(SETTLE_MS);
  for (let i = 0; i < Number(values.loops); i++)
    loops.push(spawn(process.execPath, ["-e", "for (;;);"], { stdio: "ignore", detached: isSandboxed() }));
  const measured = await measure(places, cluster, Number(values.minutes));
  for (const loop of loops) loop.kill("SIGKILL");
  await Promise.all(places.map((place) => place.kill()));
  for (const { api } of places) api.close();
  const longest = Math.max(0, ...measured.stalls.map(({ longestMs }) => longestMs));
  const times = measured.stalls.reduce((sum, stalls) => sum + stalls.times, 0);
  process.stdout.write(
    `${values.minutes} minutes, ${values.loops} busy loops on ${cpus().length} cores, load average ${measured.load.toFixed(1)}: ${measured.acknowledged} writes acknowledged, ${measured.failed} not; the replica threads were blocked for an election timeout or more ${times} times, at most ${longest} ms\nfalse elections: ${measured.elections}\n`,
  );
  if (measured.elections === 0) rmSync(directory, { recursive: true, force: true });
  else process.stdout.write(`the nodes' logs are in ${directory}\n`);
  return measured.elections === 0 ? 0 : 1;
}

process.exit(await main(process.argv.slice(2)));
