/**
 * Measures `run -mask` as a whole process. The command prints a build log, in which every hundredth line has a secret, to a
 * pipe that this process reads. The command's first line starts the clock. Each size runs once, so that memory can be compared.
 */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { builtPackage } from "./built-package.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { processMemory } from "./process-memory.ts";
import { startTable } from "./table.ts";

const FILE_MB = 10;
/** Waits for its input after the last copy, so that the memory of `run` can still be read. */
const SCRIPT = 'echo start; for i in $(seq "$1"); do cat "$2"; done; echo end; read -r _; exit 0';

export async function maskBench(args: readonly string[]): Promise<void> {
  const options = benchOptions(args, {
    values: [100, "secrets that are masked"],
    mb: [1000, "megabytes of the longest output"],
    port: [18_230, "the server's port"],
    json: ["bench/results/mask.json", "where the figures are written"],
  });
  const listen = `127.0.0.1:${options.port}`;
  const serve = [builtPackage(), "server", "-dev", "-dev-root-token-id=root", `-dev-listen-address=${listen}`];
  const home = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const env = { PATH: process.env["PATH"], HOME: home, VAULT_ADDR: `http://${listen}`, VAULT_TOKEN: "root" };
  const server = spawn(process.execPath, serve, { env, stdio: ["ignore", "pipe", "ignore"] });
  try {
    let banner = "";
    for await (const chunk of server.stdout.iterator({ destroyOnReturn: false })) {
      banner += String(chunk);
      if (banner.includes("Development mode should NOT")) break;
    }
    const secrets = Array.from({ length: options.values }, (_, i) => randomBytes(12 + (i % 40)).toString("base64"));
    const body = JSON.stringify({ data: Object.fromEntries(secrets.map((secret, i) => [`V${i}`, secret])) });
    await fetch(`${env.VAULT_ADDR}/v1/secret/data/app`, { method: "POST", headers: { "X-Vault-Token": "root" }, body });
    const log = logWith(secrets);
    writeFileSync(join(home, "log"), log);
    const maskedBytes = secrets.reduce((text, secret) => text.replaceAll(secret, "***"), log).length;
    const row = startTable(["MB", "MB a second", "peak MiB"]);
    const figures = [];
    for (const share of [0.1, 0.3, 1]) {
      const copies = Math.ceil((options.mb * share) / FILE_MB);
      const { seconds, peakMib } = await measure(env, { copies, file: join(home, "log"), maskedBytes });
      const figure = { mb: copies * FILE_MB, mbPerSecond: (copies * FILE_MB) / seconds, peakMib };
      row(Object.values(figure));
      figures.push(figure);
    }
    mkdirSync(dirname(options.json), { recursive: true });
    writeFileSync(options.json, `${JSON.stringify({ machine, values: options.values, figures }, undefined, 2)}\n`);
  } finally {
    server.kill("SIGTERM");
    rmSync(home, { recursive: true, force: true });
  }
}

function logWith(secrets: readonly string[]): string {
  let log = "";
  for (let line = 0; log.length < FILE_MB * 1e6; line++) {
    const detail = line % 100 === 0 ? secrets[(line / 100) % secrets.length] : randomBytes(16).toString("hex");
    log += `${new Date(line * 37).toISOString()} INFO compiled src/module-${line % 977}.ts in ${line % 89} ms id=${detail}\n`;
  }
  return log;
}

/** Throws unless the output has the length of the masked log. */
async function measure(
  env: NodeJS.ProcessEnv,
  { copies, file, maskedBytes }: { readonly copies: number; readonly file: string; readonly maskedBytes: number },
): Promise<{ readonly seconds: number; readonly peakMib: number }> {
  const args = [builtPackage(), "run", "-mask", "secret/app", "--", "sh", "-c", SCRIPT, "sh", String(copies), file];
  const run = spawn(process.execPath, args, { env, stdio: ["pipe", "pipe", "inherit"] });
  const expected = "start\nend\n".length + copies * maskedBytes;
  let [bytes, startMs, seconds, peakMib] = [0, 0, 0, 0];
  run.stdout.on("data", (chunk: Buffer) => {
    startMs ||= performance.now();
    bytes += chunk.length;
    if (bytes < expected && !chunk.subarray(-4).includes("end\n")) return;
    seconds = (performance.now() - startMs) / 1000;
    peakMib = processMemory(run.pid as number).peakMib;
    run.stdin.end();
  });
  await once(run, "close");
  if (bytes !== expected) throw new Error(`the output has ${bytes} bytes instead of ${expected}`);
  return { seconds, peakMib };
}
