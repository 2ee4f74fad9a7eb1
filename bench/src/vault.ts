/**
 * `npm run bench -- vault`: typical application load, with every access written to a file by an audit device: KV reads
 * and durable KV writes, AppRole logins, new tokens. The same load goes to Strongroom, OpenBao and Vault, each as three
 * nodes over TLS, and to a bare `node:https` server as the limit. The rows "library" use our client library for Strongroom
 * and node-vault for the peers. All take turns, so that a slow minute of the machine affects all of them. With Vault, all
 * servers and loads share one network that has nothing but loopback.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { isInLoopback, rerunInLoopback } from "@strongroom/test/loopback-network";
import { peerCommand, VAULTS } from "@strongroom/test/peers";
import { startBao, startVault } from "./bao.ts";
import { startBareServer } from "./bare-server.ts";
import { chartOf } from "./chart.ts";
import { comparison, contest, type Entrant, HEADER, multiples, PEER_TITLES, type Row, rowOf } from "./contest.ts";
import { inParallel } from "./in-parallel.ts";
import { libraryLoad, nodeVaultLoad } from "./library-load.ts";
import { machine } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { startStrongroom } from "./strongroom.ts";
import type { Servers, Subject } from "./subject.ts";
import { KEYS, kvBody, type Recipe, requireWrk } from "./wrk.ts";

const KV = "/v1/secret/data/bench/%d";
const WORKS = ["KV write", "KV read", "AppRole login", "token create"] as const;
type Work = (typeof WORKS)[number];

export async function vaultBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    peer: ["bao,vault", "what runs beside: bao, vault, both with a comma, or none"],
    baseline: ["", "the launcher of another release, which then runs beside too"],
    clients: ["1,64", "the numbers of requests in flight"],
    seconds: [3, "of load in each round"],
    rounds: [5, "for each row, which shows the median"],
    "warm-up": [60, "seconds of writes before; a quarter of it of each other work"],
    "base-port": [18_400, "first of the nodes' ports"],
    json: ["bench/results/vault.json", "where the figures are written"],
    chart: ["docs/reference/performance.svg", "where the chart is written"],
  });
  const names = new Set(values.peer === "none" ? [] : values.peer.split(","));
  if ([...names].some((name) => name !== "bao" && name !== "vault"))
    throw new UsageError("--peer is bao, vault, bao,vault or none");
  if (!/^[1-9]\d*(?:,[1-9]\d*)*$/.test(values.clients)) throw new UsageError("--clients is a list such as 1,16,64");
  requireWrk();
  if (names.has("vault") && !isInLoopback()) {
    // These install the programs.
    if (names.has("bao")) peerCommand("OpenBao");
    peerCommand(VAULTS[0]);
    return rerunInLoopback();
  }
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const place = (name: string, offset: number) => ({
    directory: join(directory, name),
    basePort: values["base-port"] + offset,
  });
  const rows: Row[] = [];
  const open: Servers[] = [];
  const started = async <S extends Servers>(starting: Promise<S>): Promise<S> => {
    const subject = await starting;
    open.push(subject);
    return subject;
  };
  process.stdout.write(`${HEADER}\n`);
  try {
    const bare = await started(startBareServer({ directory, port: values["base-port"] + 90 }));
    const own = await started(startStrongroom(place("strongroom", 0)));
    const peers: Subject[] = [];
    if (names.has("bao")) peers.push(await started(startBao(place("bao", 40))));
    if (names.has("vault")) peers.push(await started(startVault(place("vault", 140))));
    const subjects: Subject[] = [own, ...peers];
    if (values.baseline !== "") {
      const baseline = await started(
        startStrongroom({ ...place("baseline", 100), launcher: resolve(values.baseline) }),
      );
      subjects.unshift({ ...baseline, name: "baseline" });
    }
    for (const { asRoot } of subjects) {
      await inParallel(KEYS, (key) => asRoot("POST", `secret/data/bench/${key}`, JSON.parse(kvBody()) as object));
    }
    const libraries = (operation: "read" | "write"): Entrant[] => [
      { subject: own, work: `library ${operation}`, recipe: libraryLoad(own, operation) },
      ...peers.map((subject) => ({ subject, work: `library ${operation}`, recipe: nodeVaultLoad(subject, operation) })),
    ];
    const others: Partial<Record<Work, readonly Entrant[]>> = {
      "KV write": libraries("write"),
      "KV read": [...libraries("read"), { subject: bare, work: "bare https", recipe: { method: "GET", path: KV } }],
    };
    for (const [i, work] of WORKS.entries()) {
      const entrants = subjects.map((subject) => ({ subject, work, recipe: recipeOf(work, subject) }));
      // V8 compiles during the first minute of a process.
      const warmUpSeconds = Math.ceil(values["warm-up"] / (i === 0 ? 1 : 4));
      const { seconds, rounds } = values;
      const options = { clients: values.clients.split(",").map(Number), seconds, rounds, warmUpSeconds };
      rows.push(...(await contest([...entrants, ...(others[work] ?? [])], options)));
    }
    report(rows, values);
  } finally {
    await Promise.all(open.map((subject) => subject.close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

function report(rows: readonly Row[], { json, chart }: { readonly json: string; readonly chart: string }): void {
  const overHttps = ({ work, clients }: Row): Row | undefined =>
    work.startsWith("library") ? rowOf(rows, "strongroom", work.replace("library", "KV"), clients) : undefined;
  const beside = (subject: string): string =>
    comparison(rows, ({ work, clients }) => rowOf(rows, subject, work, clients));
  const tables = {
    ...Object.fromEntries(Object.entries(PEER_TITLES).map(([peer, title]) => [`${title}'s`, beside(peer)])),
    "its own over HTTPS": comparison(rows, overHttps),
    "the baseline's": beside("baseline"),
  };
  for (const [other, table] of Object.entries(tables)) {
    if (table !== "")
      process.stdout.write(`\nStrongroom's figures as multiples of ${other}, median (range):\n${table}`);
  }
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    process.stdout.write(`Written to ${file}\n`);
  };
  process.stdout.write(`${aboveBare(rows)}\n`);
  const failures = rows.reduce((sum, row) => sum + row.failures, 0);
  if (failures > 0) process.stdout.write(`${failures} requests failed, and wrk counts them in its rates.\n`);
  write(json, `${JSON.stringify({ machine, rows }, undefined, 2)}\n`);
  const bars = multiples(rows).sort((a, b) => b.clients - a.clients || b.throughput.median - a.throughput.median);
  if (bars.length > 0) write(chart, chartOf(bars));
}

function recipeOf(work: Work, { token, roleId, secretId }: Subject): Recipe {
  switch (work) {
    case "KV write":
      return { method: "POST", path: KV, body: kvBody(), token };
    case "KV read":
      return { method: "GET", path: KV, token };
    case "AppRole login": {
      const body = JSON.stringify({ role_id: roleId, secret_id: secretId });
      return { method: "POST", path: "/v1/auth/approle/login", body };
    }
    case "token create":
      return { method: "POST", path: "/v1/auth/token/create", body: '{"ttl":"1h"}', token };
  }
}

/** What a read costs beyond an answer over HTTPS. */
function aboveBare(rows: readonly Row[]): string {
  const bare = rowOf(rows, "bare", "bare https", 64);
  const read = rowOf(rows, "strongroom", "KV read", 64);
  if (bare === undefined || read === undefined) return "";
  return `\nan audited read costs the servers ${(read.serverCpuUs - bare.serverCpuUs).toFixed(0)} µs above a bare https answer (64 clients)\n`;
}
