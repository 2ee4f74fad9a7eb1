/**
 * `npm run bench -- batch-write`: secrets written a second in calls of 100, beside OpenBao's single writes at 64 clients.
 * Both run as three nodes over TLS with an audit file, and take turns. The values and the paths are those of `vault`.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { startBao } from "./bao.ts";
import { comparison, contest, HEADER, type Load } from "./contest.ts";
import { HttpsPool } from "./https-pool.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { quantile } from "./quantile.ts";
import { startStrongroom } from "./strongroom.ts";
import type { Subject } from "./subject.ts";
import { KEYS, kvBody, requireWrk } from "./wrk.ts";

export async function batchWriteBench(args: readonly string[]): Promise<void> {
  const { size, calls, seconds, rounds, launcher, json, ...values } = benchOptions(args, {
    size: [100, "secrets in a call"],
    calls: [6, "in flight, each for other secrets"],
    seconds: [2, "of load in each round"],
    rounds: [3, "for each row, which shows the median"],
    "warm-up": [18, "Strongroom is warmed up for a third of these seconds"],
    launcher: ["", "the launcher of a build; default: the sources"],
    "base-port": [18_400, "first of the nodes' ports"],
    json: ["bench/results/batch-write.json", "where the figures are written"],
  });
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const basePort = values["base-port"];
  const open: Subject[] = [];
  try {
    const built = launcher === "" ? {} : { launcher: resolve(launcher) };
    const own = await startStrongroom({ directory: join(directory, "strongroom"), basePort, ...built });
    open.push(own);
    const bao = await startBao({ directory: join(directory, "bao"), basePort: basePort + 40 });
    open.push(bao);
    const single = { method: "POST", path: "/v1/secret/data/bench/%d", body: kvBody(), token: bao.token } as const;
    process.stdout.write(`Rates and CPU times are of secrets, latencies of calls.\n${HEADER}\n`);
    const rows = await contest(
      [
        { subject: own, work: "KV write", recipe: batchLoad(own, { size, calls }) },
        { subject: bao, work: "KV write", recipe: single },
      ],
      { clients: [64], seconds, rounds, warmUpSeconds: values["warm-up"] },
    );
    process.stdout.write(`\nCalls of ${size} as multiples of OpenBao's single writes:\n${comparison(rows)}`);
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, size, calls, rows }, undefined, 2)}\n`);
  } finally {
    await Promise.all(open.map((subject) => subject.close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Each caller has secrets of its own, since two batches that share one would conflict. */
function batchLoad(subject: Subject, { size, calls }: { readonly size: number; readonly calls: number }): Load {
  const owned = Math.max(size, Math.ceil(KEYS / calls));
  const body = kvBody();
  let counter = 0;
  const nextBody = (caller: number, first: number): string => {
    const writes = Array.from({ length: size }, (_, i) => {
      const path = `secret/data/bench/${caller * owned + ((first + i) % owned)}`;
      return `"${path}":${body.replace("%d", String(counter++))}`;
    });
    return `{"writes":{${writes.join(",")}}}`;
  };
  return async ({ seconds, leadInSeconds = 0 }) => {
    const pool = new HttpsPool(subject);
    const [fromMs, endMs] = [performance.now() + leadInSeconds * 1000, performance.now() + seconds * 1000];
    const timesMs: number[] = [];
    let failures = 0;
    const call = async (caller: number): Promise<void> => {
      const target = subject.targets[caller % subject.targets.length] ?? "";
      for (let first = 0; performance.now() < endMs; first += size) {
        const startMs = performance.now();
        const isWritten = await pool
          .send(target, "sys/batch-write", nextBody(caller, first))
          .then(Boolean, () => false);
        const nowMs = performance.now();
        if (!isWritten) failures++;
        else if (nowMs >= fromMs && nowMs <= endMs) timesMs.push(nowMs - startMs);
      }
    };
    await Promise.all(Array.from({ length: calls }, (_, caller) => call(caller)));
    pool.close();
    const perSecond = (timesMs.length * size) / (seconds - leadInSeconds);
    return { perSecond, p50Ms: quantile(timesMs, 0.5), p99Ms: quantile(timesMs, 0.99), failures };
  };
}
