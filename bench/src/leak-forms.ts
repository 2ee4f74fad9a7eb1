/**
 * `npm run bench -- leak-forms`: what `leaks scan` and gitleaks find without a server. The samples have one generated
 * credential in each file. This repository's history and its `node_modules` have no live credential, so every finding there
 * counts as a false alarm.
 */
import { spawnSync } from "node:child_process";
import { copyFileSync, linkSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { crc32 } from "node:zlib";
import { findPeer, peerFindings } from "./leak-peers.ts";
import { leakSamples } from "./leaks/samples.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";

const ROOT = resolve(import.meta.dirname, "../..");

type Scanner = (mode: "git" | "dir", folder: string) => readonly string[];

export async function leakFormsBench(args: readonly string[]): Promise<void> {
  const { seed, every, json } = benchOptions(args, {
    seed: [1, "of the generated credentials"],
    every: [10, "scan one in so many files of node_modules; gitleaks needs many minutes for all"],
    json: ["bench/results/leak-forms.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  try {
    const samples = leakSamples(seed);
    for (const { file, content } of samples) {
      mkdirSync(dirname(join(directory, "samples", file)), { recursive: true });
      writeFileSync(join(directory, "samples", file), content);
    }
    copyPackages(join(directory, "packages"), every);
    const gitleaks = findPeer("gitleaks");
    const scanners: Readonly<Record<string, Scanner>> = {
      Strongroom: ownFindings,
      gitleaks: (mode, folder) => peerFindings(gitleaks, { mode, folder, report: join(directory, "report.json") }),
    };
    const figures = Object.entries(scanners).map(([name, scan]) => {
      const files = new Set(scan("dir", join(directory, "samples")).map((file) => file.split("!")[0]));
      const missed = samples.filter(({ file }) => !files.has(file)).map(({ kind }) => kind);
      const history = timed(() => scan("git", ROOT));
      const modules = timed(() => scan("dir", join(directory, "packages")));
      const found = samples.length - missed.length;
      process.stdout.write(
        `${name}: ${found} of ${samples.length} samples; false alarms: ${history.falseAlarms} in the history ` +
          `(${history.ms} ms), ${modules.falseAlarms} in node_modules (${modules.ms} ms)\n`,
      );
      return { name, found, history, modules, missed };
    });
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(
      json,
      `${JSON.stringify({ machine, seed, every, samples: samples.length, figures }, undefined, 2)}\n`,
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Leaves out the caches of tools, and renames each `node_modules`, since gitleaks passes over that name. */
function copyPackages(to: string, every: number): void {
  const from = join(ROOT, "node_modules");
  const files = readdirSync(from, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(from, join(parentPath, name)))
    .filter((file) => !file.startsWith(".") && !file.startsWith("@strongroom/") && crc32(file) % every === 0);
  for (const file of files) {
    const target = join(to, file.replaceAll("node_modules", "nested"));
    mkdirSync(dirname(target), { recursive: true });
    linkOrCopy(join(from, file), target);
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch {
    copyFileSync(source, target);
  }
}

function timed(scan: () => readonly string[]): { readonly falseAlarms: number; readonly ms: number } {
  const startMs = performance.now();
  const falseAlarms = scan().length;
  return { falseAlarms, ms: Math.round(performance.now() - startMs) };
}

function ownFindings(mode: "git" | "dir", folder: string): readonly string[] {
  const args = ["leaks", "scan", "-format=json", ...(mode === "git" ? ["-history"] : []), "."];
  const options = { cwd: folder, encoding: "utf8", maxBuffer: 2 ** 28 } as const;
  const { stdout, stderr, status } = spawnSync(join(ROOT, "bin/strongroom"), args, options);
  if (status !== 0 && status !== 1) throw new Error(`the scan ended with ${status}: ${stderr}`);
  return (JSON.parse(stdout) as { findings: readonly { file: string }[] }).findings.map(({ file }) => file);
}
