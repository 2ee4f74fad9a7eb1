/**
 * `npm run bench -- identity`: the cost of a login with many entities and groups. Two servers run side by side, one with
 * few and one with many, and take turns, so that a busy machine slows down both. Each login is that of an AppRole whose
 * entity is in a group, which is in another group.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalCluster } from "@strongroom/cli";
import { fill, startFillable } from "./filled-server.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { processCpuUs } from "./process-cpu.ts";
import { requireWrk, wrkRecipe } from "./wrk.ts";

interface Size {
  readonly entities: number;
  readonly groups: number;
}

interface Round {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly cpuUs: number;
}

const CLIENTS = 8;
/** Roles that log in, each with an entity of its own. */
const ROLES = 10;

export async function identityBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    entities: [100_000, "of the large server; the small one has ten"],
    groups: [1_000, "of the large server; the small one has ten"],
    seconds: [3, "of each round"],
    rounds: [20, "on each server"],
    "base-port": [18_860, "first of the servers' ports"],
    json: ["bench/results/identity.json", "where the figures are written"],
  });
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const sizes: readonly Size[] = [{ entities: ROLES, groups: 10 }, values];
  const clusters: LocalCluster[] = [];
  try {
    for (const [i, size] of sizes.entries()) {
      const basePort = values["base-port"] + i * 20;
      const cluster = await LocalCluster.create({ directory: join(directory, String(i)), nodes: 1, basePort });
      clusters.push(cluster);
      await upFilled(cluster, join(directory, `fill-${i}`), size);
    }
    const rounds: Round[][] = [[], []];
    // The first round only warms up.
    for (let round = 0; round <= values.rounds; round++) {
      for (const [i, cluster] of clusters.entries()) {
        const figures = await logIn(cluster, values.seconds);
        if (round > 0) rounds[i]?.push(figures);
      }
    }
    process.stdout.write(tableOf(sizes, rounds));
    mkdirSync(join(values.json, ".."), { recursive: true });
    writeFileSync(values.json, `${JSON.stringify({ machine, sizes, rounds }, undefined, 2)}\n`);
    process.stdout.write(`\nWritten to ${values.json}\n`);
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Starts a server with the entities of roles, and with as many of the roles as log in. */
async function upFilled(cluster: LocalCluster, file: string, { entities, groups }: Size): Promise<void> {
  await startFillable(cluster, file);
  await cluster.initialize();
  await cluster.openNode(0);
  const call = async (
    method: "GET" | "POST",
    path: string,
    body?: object,
  ): Promise<Readonly<Record<string, unknown>>> => {
    const answer = await cluster.request(0, { method, path, ...(body && { body: JSON.stringify(body) }) });
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${answer.status} ${answer.text}`);
    return answer.json?.data ?? {};
  };
  await call("POST", "sys/auth/approle", { type: "approle" });
  const mountAccessor = String((await call("GET", "sys/auth/approle"))["accessor"]);
  const ms = await fill(file, { identities: { mountAccessor, entities, groups } });
  for (let i = 0; i < ROLES; i++) {
    const bound = { bind_secret_id: false, secret_id_bound_cidrs: "127.0.0.0/8", token_ttl: "1h" };
    await call("POST", `auth/approle/role/role-${i}`, { ...bound, role_id: `role-${i}` });
  }
  process.stdout.write(`${entities} entities and ${groups} groups were made in ${(ms / 1000).toFixed(0)} s\n`);
}

async function logIn(cluster: LocalCluster, seconds: number): Promise<Round> {
  const [node] = cluster.nodes;
  if (node?.pid === undefined) throw new Error("the server has ended");
  const recipe = {
    method: "POST",
    path: "/v1/auth/approle/login",
    body: '{"role_id":"role-%d"}',
    numbers: ROLES,
  } as const;
  const beforeUs = processCpuUs(node.pid);
  const { perSecond, p50Ms, failures } = await wrkRecipe({
    targets: [node.apiAddress],
    clients: CLIENTS,
    seconds,
    recipe,
  });
  if (failures > 0) throw new Error(`${failures} logins failed`);
  return { perSecond, p50Ms, cpuUs: (processCpuUs(node.pid) - beforeUs) / (perSecond * seconds) };
}

/** Medians of the rounds. The quotients are medians of pairs of rounds that ran one after the other. */
function tableOf(sizes: readonly Size[], [few = [], many = []]: readonly (readonly Round[])[]): string {
  const row = (name: string, figure: keyof Round, digits: number): string => {
    const [a, b] = [few, many].map((rounds) => median(rounds.map((round) => round[figure])).toFixed(digits));
    const times = median(few.map((round, i) => (many[i]?.[figure] ?? Number.NaN) / round[figure]));
    return `${name.padEnd(28)}${a?.padStart(12)}${b?.padStart(12)}   × ${times.toFixed(2)}\n`;
  };
  const head = (name: string, key: keyof Size): string =>
    `${name.padEnd(28)}${sizes.map((size) => String(size[key]).padStart(12)).join("")}\n`;
  return (
    `\n${head("entities", "entities")}${head("groups", "groups")}` +
    row("logins a second", "perSecond", 0) +
    row("median, ms", "p50Ms", 2) +
    row("CPU of the server, µs", "cpuUs", 0)
  );
}
