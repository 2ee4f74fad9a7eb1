/**
 * Measures the CPU time of `kv get` as a whole process: the package and the sources beside OpenBao's tool, over HTTP and
 * HTTPS, with one development server.
 */
import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { builtPackage } from "./built-package.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { peerCommand } from "./peers.ts";
import { childrenCpuUs } from "./process-cpu.ts";

const root = resolve(import.meta.dirname, "../..");
const SOURCES = join(root, "apps/cli/bin/strongroom.js");
const START_MS = 60_000;

type Command = readonly [program: string, ...args: string[]];

export async function commandBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    runs: [20, "runs of each command"],
    port: [18_200, "first of the servers' ports"],
    json: ["bench/results/command.json", "where the figures are written"],
  });
  const commands: Readonly<Record<string, Command>> = {
    package: [process.execPath, builtPackage()],
    sources: [process.execPath, "--conditions=source", SOURCES],
    bao: peerCommand("OpenBao"),
  };
  const figures = [
    ...(await measure({ commands, scheme: "http", port: values.port, runs: values.runs })),
    ...(await measure({ commands, scheme: "https", port: values.port + 10, runs: values.runs })),
  ];
  const lines = figures.map(
    ({ command, scheme, cpuMs }) => `${command.padEnd(8)}  ${scheme.padEnd(6)}  ${cpuMs.toFixed(0).padStart(6)}`,
  );
  process.stdout.write(`command   scheme  CPU ms\n${lines.join("\n")}\n`);
  mkdirSync(dirname(values.json), { recursive: true });
  writeFileSync(values.json, `${JSON.stringify({ machine, figures }, undefined, 2)}\n`);
}

interface Figure {
  readonly command: string;
  readonly scheme: string;
  /** Mean of all runs, user and system time. */
  readonly cpuMs: number;
}

async function measure(options: {
  readonly commands: Readonly<Record<string, Command>>;
  readonly scheme: "http" | "https";
  readonly port: number;
  readonly runs: number;
}): Promise<readonly Figure[]> {
  const { commands, scheme, port, runs } = options;
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const tls = scheme === "https" ? ["-dev-tls", `-dev-cluster-json=${join(directory, "cluster.json")}`] : [];
  const server = spawn(
    process.execPath,
    [builtPackage(), "server", "-dev", "-dev-root-token-id=root", `-dev-listen-address=127.0.0.1:${port}`, ...tls],
    { stdio: "ignore" },
  );
  const env = {
    PATH: process.env["PATH"],
    HOME: directory,
    VAULT_ADDR: `${scheme}://127.0.0.1:${port}`,
    VAULT_TOKEN: "root",
  };
  const run = ([program, ...first]: Command, args: readonly string[], more = {}): boolean =>
    spawnSync(program, [...first, ...args], { env: { ...env, ...more }, stdio: "ignore" }).status === 0;
  try {
    const own = commands["package"] as Command;
    for (let waitedMs = 0; !run(own, ["status", "-tls-skip-verify"]); waitedMs += 200) {
      if (waitedMs > START_MS) throw new Error("the development server does not start");
      await sleep(200);
    }
    const trust = tls.length === 0 ? {} : { VAULT_CACERT: caOf(join(directory, "cluster.json")) };
    if (!run(own, ["kv", "put", "secret/app", "user=alice"], trust)) throw new Error("kv put failed");
    const totals = Object.fromEntries(Object.keys(commands).map((name) => [name, 0]));
    // The commands take turns, so that a change of the machine's speed meets all. The first round fills caches.
    for (let round = 0; round <= runs; round++) {
      for (const [name, command] of Object.entries(commands)) {
        const before = childrenCpuUs();
        if (!run(command, ["kv", "get", "secret/app"], trust)) throw new Error(`kv get failed with ${name}`);
        if (round > 0) totals[name] = (totals[name] ?? 0) + childrenCpuUs() - before;
      }
    }
    return Object.entries(totals).map(([command, us]) => ({ command, scheme, cpuMs: us / runs / 1000 }));
  } finally {
    server.kill("SIGTERM");
    rmSync(directory, { recursive: true, force: true });
  }
}

function caOf(file: string): string {
  const { ca_cert_path: path } = JSON.parse(readFileSync(file, "utf8")) as { readonly ca_cert_path: string };
  return path;
}
