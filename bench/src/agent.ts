/**
 * Measures the packaged agent beside `bao agent`, with the same configuration and one development server: the time from
 * a write to the new file, the reads of the secret while nothing changes, and the memory when idle.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, watch, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "@strongroom/runtime/testing";
import { peerCommand } from "@strongroom/test/peers";
import { builtPackage } from "./built-package.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { processMemory } from "./process-memory.ts";

const FILE_TIMEOUT_MS = 60_000;

interface Run {
  readonly folder: string;
  readonly address: string;
  readonly writes: number;
  readonly idle: number;
  readonly interval: number;
}

interface Figure {
  readonly agent: string;
  readonly medianMs: number;
  readonly idleReads: number;
  readonly residentMib: number;
  readonly anonymousMib: number;
}

export async function agentBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    writes: [21, "writes for each agent"],
    idle: [30, "seconds without a change"],
    interval: [2, "static_secret_render_interval in seconds; Vault's default is 300"],
    port: [18_260, "port of the server"],
    json: ["bench/results/agent.json", "where the figures are written"],
  });
  const commands = { strongroom: [process.execPath, builtPackage()], bao: peerCommand("OpenBao") };
  const run = {
    ...values,
    folder: mkdtempSync(join(tmpdir(), "strongroom-bench-")),
    address: `http://127.0.0.1:${values.port}`,
  };
  const flags = ["-dev", "-dev-root-token-id=root", `-dev-listen-address=127.0.0.1:${values.port}`];
  const server = spawn(process.execPath, [builtPackage(), "server", ...flags], { stdio: "ignore" });
  const figures: Figure[] = [];
  try {
    await eventually(() => post(run, "secret/data/started", { data: {} }));
    await post(run, "sys/audit/file", { type: "file", options: { file_path: join(run.folder, "audit.log") } });
    await post(run, "sys/policies/acl/app", { policy: 'path "secret/data/*" { capabilities = ["read"] }' });
    await post(run, "auth/token/create", { id: "application", policies: ["app"], ttl: "1h" });
    writeFileSync(join(run.folder, "token"), "application");
    for (const [name, command] of Object.entries(commands)) figures.push(await measure(name, command, run));
  } finally {
    await stop(server);
    rmSync(run.folder, { recursive: true, force: true });
  }
  const rows = figures.map(({ agent, medianMs, idleReads, residentMib, anonymousMib }) =>
    [
      agent.padEnd(10),
      ...[medianMs.toFixed(1), idleReads, residentMib.toFixed(0), anonymousMib.toFixed(0)].map((cell) =>
        String(cell).padStart(16),
      ),
    ].join(""),
  );
  const heads = ["write to file ms", "idle reads", "resident MiB", "anonymous MiB"].map((head) => head.padStart(16));
  process.stdout.write(`agent     ${heads.join("")}\n${rows.join("\n")}\n`);
  mkdirSync(dirname(values.json), { recursive: true });
  writeFileSync(
    values.json,
    `${JSON.stringify({ machine, options: { ...values, json: undefined }, figures }, undefined, 2)}\n`,
  );
}

async function measure(agent: string, [program = "", ...args]: readonly string[], run: Run): Promise<Figure> {
  const folder = join(run.folder, agent);
  const path = `secret/data/${agent}`;
  mkdirSync(folder);
  writeFileSync(join(folder, "agent.hcl"), configOf(path, run));
  await post(run, path, { data: { value: "0" } });
  const env = { PATH: process.env["PATH"], HOME: folder };
  const child = spawn(program, [...args, "agent", "-config=agent.hcl"], { cwd: folder, env, stdio: "ignore" });
  try {
    await fileHolds(folder, "0");
    const times: number[] = [];
    for (let value = 1; value <= run.writes; value++) {
      // The pauses spread the writes evenly over the interval of an agent that polls.
      await sleep((((value * 0.618) % 1) * run.interval * 1000) | 0);
      const startedMs = performance.now();
      const [writtenMs] = await Promise.all([
        fileHolds(folder, String(value)),
        post(run, path, { data: { value: String(value) } }),
      ]);
      times.push(writtenMs - startedMs);
    }
    await sleep(1000);
    const before = readsOf(path, run);
    await sleep(run.idle * 1000);
    const { residentMib, anonymousMib } = processMemory(child.pid ?? 0);
    return { agent, medianMs: median(times), idleReads: readsOf(path, run) - before, residentMib, anonymousMib };
  } finally {
    await stop(child);
  }
}

function configOf(path: string, { address, interval }: Run): string {
  return `vault { address = "${address}" }
auto_auth {
  method "token_file" { config = { token_file_path = "../token" } }
  sink "file" { config = { path = "sink" } }
}
template_config { static_secret_render_interval = "${interval}s" }
template {
  contents = "{{ with secret \\"${path}\\" }}{{ .Data.data.value }}{{ end }}"
  destination = "out"
}
`;
}

/** Resolves with the time at which the agent's file has got this text. */
function fileHolds(folder: string, text: string): Promise<number> {
  const file = join(folder, "out");
  return new Promise((done, fail) => {
    const check = (): void => {
      if (!existsSync(file) || readFileSync(file, "utf8") !== text) return;
      done(performance.now());
      watcher.close();
    };
    const watcher = watch(folder, { signal: AbortSignal.timeout(FILE_TIMEOUT_MS) }, check);
    watcher.on("close", () => fail(new Error(`${file} was not written`)));
    check();
  });
}

/** Counts the reads of a path in the audit log. */
function readsOf(path: string, { folder }: Run): number {
  const lines = readFileSync(join(folder, "audit.log"), "utf8").split("\n");
  const marks = ['"type":"response"', '"operation":"read"', `"path":"${path}"`];
  return lines.filter((line) => marks.every((mark) => line.includes(mark))).length;
}

async function post({ address }: Run, path: string, body: object): Promise<void> {
  const response = await fetch(`${address}/v1/${path}`, {
    method: "POST",
    headers: { "x-vault-token": "root" },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.kill()) await once(child, "exit");
}
