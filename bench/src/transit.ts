/**
 * `npm run bench -- transit`: encryption as a service, with every request written to a file by an audit device: 256 bytes
 * a request, and a hundred times 256 bytes in one. The same client puts the same load on Strongroom and OpenBao, each as
 * three nodes over TLS on the same machine.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { startBao } from "./bao.ts";
import { comparison, contest, HEADER, type Row } from "./contest.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { startStrongroom } from "./strongroom.ts";
import type { Subject } from "./subject.ts";
import { requireWrk } from "./wrk.ts";

const PLAINTEXT = Buffer.alloc(256, 7).toString("base64");
const BATCH = 100;
const WORKS: Readonly<Record<string, object>> = {
  encrypt: { plaintext: PLAINTEXT },
  "encrypt 100": { batch_input: Array.from({ length: BATCH }, () => ({ plaintext: PLAINTEXT })) },
};

export async function transitBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    seconds: [6, "of load in each round"],
    rounds: [5, "for each row, which shows the median"],
    "warm-up": [60, "seconds of load before"],
    clients: [64, "connections"],
    "base-port": [18_700, "first of the nodes' ports"],
    json: ["bench/results/transit.json", "where the figures are written"],
  });
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const port = values["base-port"];
  const subjects: Subject[] = [];
  const rows: Row[] = [];
  process.stdout.write(`${HEADER}\n`);
  try {
    subjects.push(await startStrongroom({ directory: join(directory, "strongroom"), basePort: port }));
    subjects.push(await startBao({ directory: join(directory, "bao"), basePort: port + 40 }));
    for (const [work, body] of Object.entries(WORKS)) {
      const entrants = subjects.map((subject) => {
        const { token } = subject;
        const recipe = {
          method: "POST",
          path: "/v1/transit/encrypt/bench",
          body: JSON.stringify(body),
          token,
        } as const;
        return { subject, work, recipe };
      });
      // Later rows run mostly the same code.
      const warmUpSeconds = Math.ceil(values["warm-up"] / (rows.length === 0 ? 1 : 6));
      const options = { clients: [values.clients], seconds: values.seconds, rounds: values.rounds, warmUpSeconds };
      rows.push(...(await contest(entrants, options)));
    }
    process.stdout.write(`\n${comparison(rows)}`);
    for (const { subject, work, serverCpuUs } of rows) {
      if (work !== "encrypt 100") continue;
      process.stdout.write(`${subject}: ${((BATCH * 1e6) / serverCpuUs).toFixed(0)} items a server core-second\n`);
    }
    mkdirSync(dirname(values.json), { recursive: true });
    writeFileSync(values.json, `${JSON.stringify({ machine, rows }, undefined, 2)}\n`);
    process.stdout.write(`\nWritten to ${values.json}\n`);
  } finally {
    await Promise.all(subjects.map((subject) => subject.close()));
    rmSync(directory, { recursive: true, force: true });
  }
}
