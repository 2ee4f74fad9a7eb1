/**
 * `npm run bench -- vault --peer bao`: typical application load, with every access written to a file by an audit
 * device: KV reads and durable KV writes, AppRole logins, new tokens. The same client puts the same load on Strongroom
 * and its peer, each as three nodes over TLS on the same machine, and on a bare `node:https` server as the limit. They
 * take turns row by row, so that a slow minute of the machine affects all of them.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { startBao } from "./bao.ts";
import { startBareServer } from "./bare-server.ts";
import { comparison, contest, HEADER, type Row, rowOf } from "./contest.ts";
import { benchOptions, UsageError } from "./options.ts";
import { startStrongroom } from "./strongroom.ts";
import type { Servers, Subject } from "./subject.ts";
import { kvBody, type Recipe, requireWrk } from "./wrk.ts";

const CLIENTS = [1, 16, 64];
const KV = "/v1/secret/data/bench/%d";
/** Writes come first because they create what is read. */
const WORKS = ["KV write", "KV read", "AppRole login", "token create"] as const;
export async function vaultBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    peer: ["bao", "what runs beside: bao, or none"],
    seconds: [8, "of load for each row"],
    "warm-up": [60, "seconds of writes before; a quarter of it of each other work"],
    "base-port": [18_400, "first of the nodes' ports"],
    json: ["bench/results/vault.json", "where the figures are written"],
  });
  if (values.peer !== "bao" && values.peer !== "none") throw new UsageError("--peer is bao or none");
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const port = values["base-port"];
  const rows: Row[] = [];
  const open: Servers[] = [];
  const started = async <S extends Servers>(starting: Promise<S>): Promise<S> => {
    const subject = await starting;
    open.push(subject);
    return subject;
  };
  process.stdout.write(`${HEADER}\n`);
  try {
    const bare = await started(startBareServer({ directory, port: port + 90 }));
    const peers = [await started(startStrongroom({ directory: join(directory, "strongroom"), basePort: port }))];
    if (values.peer === "bao") {
      peers.push(await started(startBao({ directory: join(directory, "bao"), basePort: port + 40 })));
    }
    for (const [i, work] of WORKS.entries()) {
      const entrants = peers.map((subject) => ({ subject, work, recipe: recipeOf(work, subject) }));
      const limit = { subject: bare, work: "bare https", recipe: { method: "GET", path: KV } } as const;
      // V8 compiles during the first minute of a process.
      const warmUp = i === 0 ? values["warm-up"] : Math.round(values["warm-up"] / 4);
      const options = { clients: CLIENTS, seconds: values.seconds, warmUpSeconds: warmUp };
      rows.push(...(await contest(work === "KV read" ? [limit, ...entrants] : entrants, options)));
    }
    process.stdout.write(`\n${comparison(rows)}${aboveBare(rows)}`);
    mkdirSync(join(values.json, ".."), { recursive: true });
    const machine = { cpu: cpus()[0]?.model, cores: cpus().length, node: process.version };
    writeFileSync(values.json, `${JSON.stringify({ machine, rows }, undefined, 2)}\n`);
    process.stdout.write(`\nWritten to ${values.json}\n`);
  } finally {
    await Promise.all(open.map((subject) => subject.close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

function recipeOf(work: (typeof WORKS)[number], { token, roleId, secretId }: Subject): Recipe {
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
