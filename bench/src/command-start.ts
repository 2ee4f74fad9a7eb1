/** Measures a whole `kv get` beside an earlier commit, in turns, against one development server. */
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { builtBaseline, builtPackage } from "./built-package.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { startTable } from "./table.ts";

/** The first runs fill the cache of compiled code. */
const WARM_UP_ROUNDS = 3;

export async function commandStartBench(args: readonly string[]): Promise<void> {
  const options = benchOptions(args, {
    baseline: ["78b6ae10", "the commit, or the clone with its bundle, to compare with"],
    rounds: [60, "pairs of runs"],
    port: [18_240, "the server's port"],
  });
  const [earlier, current] = [builtBaseline(options.baseline), builtPackage()];
  const listen = `127.0.0.1:${options.port}`;
  const home = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const env = { PATH: process.env["PATH"], HOME: home, VAULT_ADDR: `http://${listen}`, VAULT_TOKEN: "root" };
  const serve = [current, "server", "-dev", "-dev-root-token-id=root", `-dev-listen-address=${listen}`];
  const server = spawn(process.execPath, serve, { env, stdio: ["ignore", "pipe", "ignore"] });
  const timeMs = (launcher: string): number => {
    const startMs = performance.now();
    execFileSync(process.execPath, [launcher, "kv", "get", "secret/app"], { env });
    return performance.now() - startMs;
  };
  try {
    let banner = "";
    for await (const chunk of server.stdout.iterator({ destroyOnReturn: false })) {
      banner += String(chunk);
      if (banner.includes("Development mode should NOT")) break;
    }
    execFileSync(process.execPath, [current, "kv", "put", "secret/app", "key=value"], { env });
    const all = Array.from({ length: WARM_UP_ROUNDS + options.rounds }, () => ({
      before: timeMs(earlier),
      now: timeMs(current),
    }));
    const pairs = all.slice(WARM_UP_ROUNDS);
    startTable(["ms before", "ms now", "percent, pair by pair"])([
      median(pairs.map(({ before }) => before)),
      median(pairs.map(({ now }) => now)),
      median(pairs.map(({ before, now }) => (100 * now) / before)),
    ]);
  } finally {
    server.kill("SIGTERM");
    rmSync(home, { recursive: true, force: true });
  }
}
