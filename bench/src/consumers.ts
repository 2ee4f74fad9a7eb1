/**
 * Measures many consumers of one secret on three nodes: the time of `strongroom consumers`, and the writes that their reports
 * cost while nothing changes. Each consumer logs in, reads the secret, and runs the reporter of the agent and the library.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { auth, HttpCaller, HttpSession, type JsonObject, Reporter } from "@strongroom/client/http";
import { HttpClient } from "@strongroom/network/http";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { builtPackage } from "./built-package.ts";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { nodeMetric } from "./node-metric.ts";
import { benchOptions } from "./options.ts";
import { startTable } from "./table.ts";

export const PATH = "secret/data/app";
const REFRESH_S = 600;
const ROUNDS = 5;

export async function consumersBench(args: readonly string[]): Promise<void> {
  const { consumers, speed, port, json } = benchOptions(args, {
    consumers: [10_000, "consumers of the secret"],
    speed: [8, "how much faster the consumers' timers run; at most 9, or the server skips their refreshes"],
    port: [25_700, "first port of the cluster"],
    json: ["bench/results/consumers.json", "where the figures are written"],
  });
  const launcher = builtPackage();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-consumers-bench-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: port, launcher });
  const fleet = new Fleet(cluster, speed);
  try {
    await cluster.up();
    await prepare(cluster);
    await inParallel(consumers, (index) => fleet.start(index));
    await command(cluster, consumers, "-wait");
    const commandMs = await timesOf(() => command(cluster, consumers));
    const reportsOnlyMs = await timesOf(() => command(cluster, consumers, "-since=0"));
    const requestMs = await timesOf(() =>
      cluster.request(0, { method: "GET", path: "sys/consumers/secret/app", query: { limit: "0" } }),
    );
    // The first refreshes begin after a tenth of the period, and the server skips those within a real minute.
    fleet.refresh();
    await sleep(((1.1 * REFRESH_S) / speed) * 1000);
    const [before, refreshesBefore] = [await appliedIndex(cluster), fleet.reports];
    await sleep((REFRESH_S / speed) * 1000);
    const [entries, refreshes] = [(await appliedIndex(cluster)) - before, fleet.reports - refreshesBefore];
    const figures = {
      consumers,
      commandMs,
      reportsOnlyMs,
      requestMs,
      reportsPerSecond: refreshes / REFRESH_S,
      logEntriesPerSecond: entries / REFRESH_S,
    };
    startTable(Object.keys(figures))(Object.values(figures));
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, speed, ...figures }, undefined, 2)}\n`);
  } finally {
    fleet.close();
    await cluster.close();
  }
}

export class Fleet {
  /** The number of reports that the cluster has taken. */
  reports = 0;
  readonly #cluster: LocalCluster;
  readonly #speed: number;
  readonly #sessions: HttpSession[] = [];
  /** Holds the refreshes back, so that the command is not timed under a multiple of their real load. */
  readonly #mayRefresh = Promise.withResolvers<void>();
  #caller: HttpCaller | undefined;

  constructor(cluster: LocalCluster, speed: number) {
    this.#cluster = cluster;
    this.#speed = speed;
  }

  /** Resolves when the consumer has made its first report. */
  async start(index: number): Promise<void> {
    const parts = { clock: nodeClock, timers: nodeTimers, random: nodeRandom, entropy: nodeEntropy };
    const { nodes, caCertificateFile } = this.#cluster;
    this.#caller ??= new HttpCaller(
      {
        addresses: nodes.map(({ apiAddress }) => apiAddress),
        caCert: readFileSync(caCertificateFile, "utf8"),
        deadlineMs: 60_000,
      },
      { ...parts, http: () => new HttpClient() },
    );
    const unused = { namespace: undefined, savedToken: undefined, backoff: undefined, onLogin() {}, onRenewal() {} };
    const session = new HttpSession(
      this.#caller,
      { ...unused, method: auth.approle({ roleId: "app" }), defersLookup: false },
      {
        ...parts,
        backgroundTimers: { after: (ms, run) => this.#after(ms, run) },
        report: (error) => process.emitWarning(error),
      },
    );
    this.#sessions.push(session);
    const consumer = { host: `host-${index}`, instance: "app" };
    const { data } = (await session.call({ method: "GET", path: PATH, consumer })).body as {
      data: { metadata: JsonObject };
    };
    const reported = Promise.withResolvers<void>();
    const reporter = new Reporter(session, consumer, async (path, body, options) => {
      const reply = await session.call({ method: "POST", path, data: body, consumer }, options);
      this.reports++;
      reported.resolve();
      return reply.body["data"] as JsonObject;
    });
    reporter.hold(this, PATH, { path: PATH, version: 1, time: String(data.metadata["created_time"]) });
    await reported.promise;
  }

  refresh(): void {
    this.#mayRefresh.resolve();
  }

  close(): void {
    for (const session of this.#sessions) session.close();
  }

  #after(delayMs: number, run: () => void): () => void {
    let timer: NodeJS.Timeout | undefined;
    let isCancelled = false;
    const start = (): void => {
      if (!isCancelled) timer = setTimeout(run, delayMs / this.#speed).unref();
    };
    if (delayMs < 60_000) start();
    else void this.#mayRefresh.promise.then(start);
    return () => {
      isCancelled = true;
      clearTimeout(timer);
    };
  }
}

/** `more` has further writes by their paths. */
export async function prepare(cluster: LocalCluster, more: Readonly<Record<string, object>> = {}): Promise<void> {
  const role = { role_id: "app", bind_secret_id: false, token_bound_cidrs: "127.0.0.0/8", token_policies: "app" };
  const writes = {
    [PATH]: { data: { password: "first" } },
    "sys/policies/acl/app": { policy: `path "${PATH}" { capabilities = ["read"] }` },
    "sys/auth/approle": { type: "approle" },
    "auth/approle/role/app": role,
    ...more,
  };
  for (const [path, body] of Object.entries(writes)) {
    await cluster.request(0, { method: "POST", path, body: JSON.stringify(body) });
  }
}

/** Runs the command as a process, and checks its answer. */
async function command(cluster: LocalCluster, count: number, ...flags: readonly string[]): Promise<void> {
  const env = {
    PATH: process.env["PATH"],
    VAULT_ADDR: cluster.nodes[0]?.apiAddress,
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
  };
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [builtPackage(), "consumers", ...flags, "secret/app"],
    {
      env,
    },
  );
  const isRight = stdout.includes(`${count} of ${count} consumers`) && /No other client|not searched/.test(stdout);
  if (!isRight) throw new Error(`the command has printed:\n${stdout}`);
}

async function timesOf(run: () => Promise<unknown>): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const startMs = performance.now();
    await run();
    times.push(performance.now() - startMs);
  }
  return median(times);
}

function appliedIndex(cluster: LocalCluster): Promise<number> {
  return nodeMetric(cluster, 0, "vault_raft_storage_stats_applied_index");
}
