/** `npm run bench -- leaks`: `leaks scan -history` beside gitleaks and Betterleaks, on one history with planted secrets. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { LocalCluster } from "@strongroom/cli";
import { inParallel } from "./in-parallel.ts";
import { findPeer, peerFindings } from "./leak-peers.ts";
import { plantHistory, randomText } from "./leaks-history.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";

const ROOT = resolve(import.meta.dirname, "../..");
const FEW = 10;

export async function leaksBench(args: readonly string[]): Promise<void> {
  const { repository, secrets, rounds, json, ...options } = benchOptions(args, {
    repository: [ROOT, "the git repository whose history surrounds the planted secrets"],
    secrets: [10_000, `to match in the last scan; the one before has ${FEW}`],
    rounds: [3, "of each scan, in turns"],
    "base-port": [18_960, "first of the server's ports"],
    json: ["bench/results/leaks.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 1, basePort: options["base-port"] });
  try {
    await cluster.up();
    const values = await inParallel(secrets, async (i) => {
      const password = `${randomText(9)}/&+${randomText(8)}`;
      const body = JSON.stringify({ data: { password, port: "5432", host: "db.example.com" } });
      const path = `secret/data/${i < FEW ? "few" : `team-${i % 100}`}/${i}`;
      const { status } = await cluster.request(0, { method: "PUT", path, body });
      if (status !== 200) throw new Error(`a write failed with ${status}`);
      return password;
    });
    const history = join(directory, "history");
    const planted = plantHistory(repository, history, values.slice(0, FEW));
    const scans = {
      "gitleaks 8.30.1": peerScan("gitleaks", history),
      "Betterleaks 1.10.1": peerScan("betterleaks", history),
      "Strongroom, no server": ownScan(cluster, history, []),
      [`Strongroom, ${FEW} secrets`]: ownScan(cluster, history, ["-match=secret/few/"]),
      [`Strongroom, ${secrets} secrets`]: ownScan(cluster, history, ["-match=secret/"]),
    };
    const results = Object.entries(scans).map(([name, scan]) => ({
      name,
      scan,
      timesMs: [] as number[],
      files: [] as readonly string[],
    }));
    for (let round = 0; round < rounds; round++) {
      for (const result of results) {
        const startMs = performance.now();
        result.files = result.scan();
        result.timesMs.push(Math.round(performance.now() - startMs));
      }
    }
    const figures = results.map(({ name, timesMs, files }) => {
      const found = (kind: string): string => {
        const all = planted.filter((each) => each.kind === kind);
        return `${all.filter(({ file }) => files.includes(file)).length} of ${all.length}`;
      };
      const unplanted = files.filter((file) => !file.startsWith("planted/")).length;
      return {
        name,
        medianMs: median(timesMs),
        cluster: found("cluster"),
        forms: found("form"),
        decoys: found("decoy"),
        unplanted,
      };
    });
    const commits = Number(execFileSync("git", ["-C", history, "rev-list", "--count", "HEAD"]));
    process.stdout.write(
      `${commits} commits. Decoys are false findings; so are unplanted ones, unless the repository has real secrets.\n`,
    );
    for (const row of [Object.keys(figures[0] ?? {}), ...figures.map((each) => Object.values(each))]) {
      process.stdout.write(
        `${row.map((cell, i) => (i === 0 ? String(cell).padEnd(28) : String(cell).padStart(11))).join("")}\n`,
      );
    }
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, commits, figures }, undefined, 2)}\n`);
  } finally {
    await cluster.close();
  }
}

/** Returns a function that scans, and returns the file of each finding. */
function ownScan(cluster: LocalCluster, history: string, flags: readonly string[]): () => readonly string[] {
  const env = {
    ...process.env,
    VAULT_ADDR: cluster.nodes[0]?.apiAddress,
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
  };
  return () => {
    const args = ["leaks", "scan", "-history", "-format=json", ...flags];
    const { stdout, stderr, status } = spawnSync(join(ROOT, "bin/strongroom"), args, {
      cwd: history,
      env,
      encoding: "utf8",
      maxBuffer: 2 ** 28,
    });
    if (status !== 1) throw new Error(`the scan ended with ${status}: ${stderr}`);
    return (JSON.parse(stdout) as { findings: readonly { file: string }[] }).findings.map(({ file }) => file);
  };
}

function peerScan(name: "gitleaks" | "betterleaks", history: string): () => readonly string[] {
  const program = findPeer(name);
  return () => peerFindings(program, { mode: "git", folder: history, report: join(history, "..", `${name}.json`) });
}
