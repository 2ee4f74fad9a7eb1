import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Counts, KINDS, type Row, rowOf } from "./counts.ts";
import type { Reading } from "./meter.ts";
import type { Samples } from "./workload.ts";

/** Runs the workload in a process of its own, and returns the mean counts of each operation. */
export async function measure(hasShares = false): Promise<Counts> {
  const directory = await mkdtemp(join(tmpdir(), "strongroom-cost-"));
  try {
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ["--conditions=source", join(import.meta.dirname, "counted-process.ts"), directory, String(hasShares)],
      { env: { UV_THREADPOOL_SIZE: "1" }, maxBuffer: 2 ** 24, timeout: 900_000 },
    );
    return means(JSON.parse(stdout) as Samples);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function means(samples: Samples): Counts {
  const mean = (count: (reading: Reading) => number | undefined): Row =>
    rowOf((operation) => Number(((count(samples[operation]) ?? 0) / samples[operation].repetitions).toFixed(3)));
  const names = new Set(Object.values(samples).flatMap(({ functions }) => Object.keys(functions)));
  return {
    totals: new Map(KINDS.map((kind) => [kind, mean(({ totals }) => totals[kind])])),
    functions: new Map([...names].sort().map((name) => [name, mean(({ functions }) => functions[name])])),
  };
}
