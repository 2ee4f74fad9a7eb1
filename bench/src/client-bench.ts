/** `npm run bench -- client`: installed size and import time of the packed client library, beside node-vault's. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { VERSION } from "@strongroom/runtime";
import { median } from "./median.ts";
import { benchOptions, UsageError } from "./options.ts";

const TARBALL = resolve(import.meta.dirname, `../../dist/strongroom-client-${VERSION}.tgz`);
const LIBRARIES = { "@strongroom/client": TARBALL, "node-vault": "node-vault@0.12.0" };
/** Prints the time of the import, and the time until a client exists: `connect` loads gRPC. Neither sends a request. */
const TIMED_IMPORT = `const start = performance.now();
const library = await import(process.argv[2]);
const importMs = performance.now() - start;
await (library.StrongroomClient?.connect({ address: "127.0.0.1", insecure: true }) ?? library.default());
console.log(JSON.stringify({ importMs, readyMs: performance.now() - start }));`;

interface Times {
  readonly importMs: number;
  readonly readyMs: number;
}

export async function clientBench(args: readonly string[]): Promise<void> {
  const { runs, node, json } = benchOptions(args, {
    runs: [21, "imports of each library, each in a new process"],
    node: [process.env["npm_node_execpath"] ?? process.execPath, "the Node that imports them"],
    json: ["bench/results/client.json", "where the figures are written"],
  });
  if (!existsSync(TARBALL)) throw new UsageError("Build the package first: npm run package -- client");
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  try {
    const libraries = Object.entries(LIBRARIES).map(([name, source]) => ({
      name,
      ...install(join(directory, name), source),
      timesMs: [] as Times[],
    }));
    // The libraries take turns, so that a change of the machine's speed affects both.
    for (let round = 0; round < runs; round++) {
      for (const { name, timesMs } of libraries)
        timesMs.push(JSON.parse(output(join(directory, name), node, "import.mjs", name)) as Times);
    }
    const figures = libraries.map(({ timesMs, ...library }) => ({
      ...library,
      importMs: median(timesMs.map(({ importMs }) => importMs)),
      readyMs: median(timesMs.map(({ readyMs }) => readyMs)),
    }));
    const version = output(directory, node, "--version");
    process.stdout.write(`Node ${version}, medians of ${runs} runs\n`);
    for (const { name, packages, kib, importMs, readyMs } of figures) {
      process.stdout.write(
        `${name.padEnd(20)}packages: ${packages}, ${kib} KiB, import ${importMs.toFixed(0)} ms, ready ${readyMs.toFixed(0)} ms\n`,
      );
    }
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine: { node: version }, figures }, undefined, 2)}\n`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function install(folder: string, source: string): { packages: number; kib: number } {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), "{}");
  writeFileSync(join(folder, "import.mjs"), TIMED_IMPORT);
  output(folder, "npm", "install", "--prefer-offline", "--ignore-scripts", "--no-audit", source);
  return {
    packages: output(folder, "npm", "ls", "--all", "--parseable").split("\n").length - 1,
    kib: Number.parseInt(output(folder, "du", "-sk", "node_modules"), 10),
  };
}

function output(cwd: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, { cwd, encoding: "utf8" }).trim();
}
