/**
 * `npm run bench -- pki`, in three parts. `issue`: certificates with new EC P-256 keys from Strongroom and OpenBao, each as
 * three nodes over TLS with an audit file. `revoke`: the response times during a mass revocation. `full`: issuing from a mount
 * with a million certificates.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalCluster } from "@strongroom/cli";
import { startBao } from "./bao.ts";
import { type ContestOptions, comparison, contest, HEADER, type Row } from "./contest.ts";
import { machine } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { fullMount } from "./pki/full-mount.ts";
import { massRevocation, type RevocationFigures } from "./pki/mass-revocation.ts";
import { mountPki } from "./pki/mount.ts";
import { startStrongroom } from "./strongroom.ts";
import type { Subject } from "./subject.ts";
import { requireWrk } from "./wrk.ts";

interface Place {
  readonly directory: string;
  readonly basePort: number;
}

export async function pkiBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    parts: ["issue,revoke,full", "to run"],
    seconds: [6, "of load in each round; half as many in the part full"],
    rounds: [5, "for each row, which shows the median; three times as many in the part full"],
    "warm-up": [60, "seconds of load before"],
    clients: [16, "connections"],
    revocations: [10_000, "in the part revoke"],
    certificates: [1_000_000, "in the part full"],
    "base-port": [18_700, "first of the nodes' ports"],
    results: ["bench/results", "the folder for pki-PART.json"],
  });
  requireWrk();
  const { clients, seconds, rounds, "warm-up": warmUpSeconds } = values;
  const load = { clients: [clients], seconds, rounds, warmUpSeconds };
  const parts: Readonly<Record<string, (place: Place) => Promise<object>>> = {
    issue: (place) => besideOpenBao(place, load),
    revoke: (place) =>
      inCluster(place, 3, (cluster) => massRevocation(cluster, { count: values.revocations, clients })).then(print),
    full(place) {
      process.stdout.write(`${HEADER}\n`);
      const options = {
        ...load,
        ...place,
        rounds: 3 * rounds,
        seconds: Math.ceil(seconds / 2),
        count: values.certificates,
      };
      const at = (i: number): Place => ({
        directory: join(place.directory, String(i)),
        basePort: place.basePort + 40 * i,
      });
      return inCluster(at(0), 1, (empty) => inCluster(at(1), 1, (full) => fullMount({ empty, full }, options)));
    },
  };
  for (const name of values.parts.split(",")) {
    const part = parts[name];
    if (part === undefined) throw new UsageError(`--parts takes ${Object.keys(parts).join(", ")}`, 1);
    const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
    const figures = await part({ directory, basePort: values["base-port"] }).finally(() =>
      rmSync(directory, { recursive: true, force: true }),
    );
    const file = join(values.results, `pki-${name}.json`);
    mkdirSync(values.results, { recursive: true });
    writeFileSync(file, `${JSON.stringify({ machine, figures }, undefined, 2)}\n`);
    process.stdout.write(`Written to ${file}\n\n`);
  }
}

async function besideOpenBao({ directory, basePort }: Place, load: ContestOptions): Promise<readonly Row[]> {
  const subjects: Subject[] = [];
  try {
    subjects.push(await startStrongroom({ directory: join(directory, "strongroom"), basePort }));
    subjects.push(await startBao({ directory: join(directory, "bao"), basePort: basePort + 40 }));
    const entrants = await Promise.all(
      subjects.map(async (subject) => ({ subject, work: "issue", recipe: await mountPki(subject.asRoot) })),
    );
    process.stdout.write(`${HEADER}\n`);
    const rows = await contest(entrants, load);
    process.stdout.write(`\n${comparison(rows)}`);
    return rows;
  } finally {
    await Promise.all(subjects.map((subject) => subject.close()));
  }
}

async function inCluster<T>(place: Place, nodes: number, work: (cluster: LocalCluster) => Promise<T>): Promise<T> {
  const cluster = await LocalCluster.create({ ...place, nodes });
  try {
    return await work(cluster);
  } finally {
    await cluster.close();
  }
}

function print(figures: RevocationFigures): RevocationFigures {
  const { perSecond, latencies, crlEntries } = figures;
  process.stdout.write(`${"request".padEnd(22)}    p50 ms    p99 ms    max ms\n`);
  for (const [name, { p50Ms, p99Ms, maxMs }] of Object.entries(latencies)) {
    process.stdout.write(
      `${name.padEnd(22)}${[p50Ms, p99Ms, maxMs].map((ms) => ms.toFixed(1).padStart(10)).join("")}\n`,
    );
  }
  process.stdout.write(
    `${perSecond.toFixed(0)} revocations a second; entries in each node's CRL: ${crlEntries.join(", ")}\n`,
  );
  return figures;
}
