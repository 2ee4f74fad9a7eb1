/** Compares the pinned dependencies with the OSV database of advisories, by osv-scanner. */
import { execFileSync, spawnSync } from "node:child_process";
import { resolve } from "node:path";

/** The file with the pinned versions, by OSV's name of the ecosystem. A prefix tells the scanner the file's format. */
const LOCKFILES = {
  npm: "package-lock.json",
  Go: "packages/client-go/go.mod",
  PyPI: "requirements.txt:packages/client-python/requirements-dev.txt",
};
const FOUND_ADVISORIES = 1;
const MAX_OUTPUT_BYTES = 256 * 1024 * 1024;

const root = resolve(import.meta.dirname, "../../..");

export interface Outcome {
  readonly ecosystem: string;
  readonly state: "clean" | "affected" | "not checked";
  /** The advisories, or the reason why nothing was checked. */
  readonly details: readonly string[];
}

interface Report {
  readonly results: readonly {
    readonly packages: readonly {
      readonly package: { readonly name: string; readonly version: string };
      readonly vulnerabilities: readonly { readonly id: string; readonly summary?: string }[];
    }[];
  }[];
}

/** Downloads the database, unless `database` names the folder of a copy. The names of the dependencies stay on this machine. */
export function scanDependencies(database?: string): readonly Outcome[] {
  const scanner = execFileSync(resolve(root, "test/programs/osv-scanner.sh"), { encoding: "utf8" }).trim();
  const source = database === undefined ? ["--offline-vulnerabilities", "--download-offline-databases"] : ["--offline"];
  const flags = [...source, "--no-resolve", "--no-call-analysis=go", "--verbosity=error", "--format=json"];
  const env = { ...process.env, ...(database && { OSV_SCANNER_LOCAL_DB_CACHE_DIRECTORY: resolve(database) }) };
  // In a common run, an advisory in one ecosystem would hide that another has no database.
  return Object.entries(LOCKFILES).map(([ecosystem, lockfile]) => {
    const { status, stdout, stderr, error } = spawnSync(scanner, ["scan", "source", ...flags, "--lockfile", lockfile], {
      cwd: root,
      env,
      encoding: "utf8",
      maxBuffer: MAX_OUTPUT_BYTES,
    });
    if (status === 0) return { ecosystem, state: "clean", details: [] };
    if (status === FOUND_ADVISORIES) return { ecosystem, state: "affected", details: advisoriesIn(JSON.parse(stdout)) };
    return { ecosystem, state: "not checked", details: [...new Set((error?.message ?? stderr).trim().split("\n"))] };
  });
}

function advisoriesIn({ results }: Report): string[] {
  return results
    .flatMap(({ packages }) => packages)
    .flatMap(({ package: { name, version }, vulnerabilities }) =>
      vulnerabilities.map(({ id, summary = "" }) => `${name} ${version}: ${id} ${summary}`),
    );
}
