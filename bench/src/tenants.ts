/**
 * Measures what one tenant's changes of settings cost another tenant. The nodes talk through delaying proxies. Tenant
 * `busy` writes secrets, policies or mounts on the leader, while tenant `app` writes secrets through a follower.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LocalCluster, ServerApi } from "@strongroom/cli";
import { SeededRandom } from "@strongroom/runtime/testing";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { announceProxies, ProxyNetwork } from "./network/proxy-network.ts";
import { benchOptions, UsageError } from "./options.ts";
import { callOf } from "./strongroom.ts";

const NODES = 3;
const WARM_UP_SECONDS = 3;
/** The largest share of its writes that a tenant may lose. */
const COST_MAX = 0.2;
const POLICY = 'path "*" { capabilities = ["create", "read", "update"] }';

type Write = (n: number) => readonly [path: string, body: object];

const LOADS = {
  secrets: (n) => [`secret/data/s${n}`, { data: { value: "0123456789abcdef" } }],
  policies: (n) => [`sys/policies/acl/p${n}`, { policy: POLICY }],
  mounts: (n) => [`sys/mounts/m${n}`, { type: "kv-v2" }],
} as const satisfies Record<string, Write>;

type Load = keyof typeof LOADS;

interface Sample {
  readonly load: Load;
  readonly app: Pace;
  readonly busy: Pace;
}

interface Pace {
  readonly perSecond: number;
  readonly slowestMs: number;
}

export async function tenantsBench(args: readonly string[]): Promise<void> {
  const { delay, links, clients, seconds, rounds, port, json } = benchOptions(args, {
    delay: [30, "milliseconds between two nodes, in each direction"],
    links: ["all", "the delayed links: all, or follower for those of the one follower"],
    clients: [4, "clients of each tenant"],
    seconds: [10, "length of each load in a round"],
    rounds: [5, "rounds of the three loads"],
    port: [25_500, "first port of the cluster"],
    json: ["bench/results/tenants.json", "where the figures are written"],
  });
  if (links !== "all" && links !== "follower") throw new UsageError(`--links is all or follower, not "${links}"`);
  const directory = mkdtempSync(join(tmpdir(), "strongroom-tenants-bench-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: NODES, basePort: port });
  const pidOf = (node: number): number | undefined => cluster.nodes[node]?.pid;
  const network = await ProxyNetwork.open({ nodes: NODES, basePort: port }, pidOf, new SeededRandom(1));
  try {
    announceProxies(cluster, network);
    await cluster.up();
    const leader = await cluster.leader();
    const follower = (leader + 1) % NODES;
    const [app, busy] = [await tenant(cluster, follower, "app"), await tenant(cluster, leader, "busy")];
    for (const { index: from } of cluster.nodes) {
      for (const { index: to } of cluster.nodes) {
        if (links === "all" || from === follower || to === follower) network.delay(from, to, delay);
      }
    }
    const sample = async (load: Load, lengthSeconds: number): Promise<Sample> => {
      const paces = await Promise.all([app("secrets", clients, lengthSeconds), busy(load, clients, lengthSeconds)]);
      return { load, app: paces[0], busy: paces[1] };
    };
    const loads = Object.keys(LOADS) as Load[];
    for (const load of loads) await sample(load, WARM_UP_SECONDS);
    const samples: Sample[] = [];
    for (let round = 0; round < rounds; round++) {
      for (const load of round % 2 === 0 ? loads : loads.toReversed()) samples.push(await sample(load, seconds));
    }
    if ((await cluster.leader()) !== leader) throw new Error("the leader changed during the run");
    const figures = loads.map((load) => summary(samples, load));
    print(figures);
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, delay, links, clients, figures }, undefined, 2)}\n`);
    if (figures.some(({ cost }) => cost > COST_MAX)) process.exitCode = 1;
  } finally {
    await cluster.close();
    await network.close();
  }
}

/** Creates a namespace with a token of its own. The result runs a load with that token on `node`. */
async function tenant(
  cluster: LocalCluster,
  node: number,
  name: string,
): Promise<(load: Load, clients: number, seconds: number) => Promise<Pace>> {
  const asRoot = callOf(cluster, node);
  await asRoot("POST", `sys/namespaces/${name}`, {});
  await asRoot("POST", `${name}/sys/mounts/secret`, { type: "kv-v2" });
  await asRoot("POST", `${name}/sys/policies/acl/admin`, { policy: POLICY });
  const { auth } = await asRoot("POST", `${name}/auth/token/create`, { policies: ["admin"] });
  const token = (auth as { readonly client_token: string }).client_token;
  const api = new ServerApi({ ...cluster.connection(node), namespace: name, token, keepAlive: true });
  let written = 0;
  return async (load, clients, seconds) => {
    const [first, startMs] = [written, performance.now()];
    let slowestMs = 0;
    const client = async (): Promise<void> => {
      for (let nowMs = startMs; nowMs < startMs + seconds * 1000; nowMs = performance.now()) {
        const [path, body] = LOADS[load](written++);
        await api.call({ method: "POST", path, body: JSON.stringify(body) });
        slowestMs = Math.max(slowestMs, performance.now() - nowMs);
      }
    };
    await Promise.all(Array.from({ length: clients }, client));
    return { perSecond: ((written - first) * 1000) / (performance.now() - startMs), slowestMs };
  };
}

function summary(samples: readonly Sample[], load: Load) {
  const of = (wanted: Load): readonly Sample[] => samples.filter((sample) => sample.load === wanted);
  const rateWith = (wanted: Load): number => median(of(wanted).map(({ app }) => app.perSecond));
  return {
    load,
    busyPerSecond: median(of(load).map(({ busy }) => busy.perSecond)),
    appPerSecond: rateWith(load),
    appSlowestMs: Math.max(...of(load).map(({ app }) => app.slowestMs)),
    cost: 1 - rateWith(load) / rateWith("secrets"),
  };
}

function print(figures: readonly ReturnType<typeof summary>[]): void {
  const rows = figures.map(({ load, busyPerSecond, appPerSecond, appSlowestMs, cost }) => [
    load,
    busyPerSecond.toFixed(1),
    appPerSecond.toFixed(1),
    appSlowestMs.toFixed(0),
    `${(cost * 100).toFixed(1)} %`,
  ]);
  const head = ["busy writes", "busy writes/s", "app writes/s", "app slowest ms", `cost (≤ ${COST_MAX * 100} %)`];
  for (const cells of [head, ...rows]) process.stdout.write(`${cells.map((cell) => cell.padStart(16)).join("")}\n`);
}
