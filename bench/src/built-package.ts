/** The program as it is released, for benchmarks of start-up and memory. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { UsageError } from "./options.ts";

const ROOT = resolve(import.meta.dirname, "../..");
const LAUNCHER = "lib/bin/strongroom.js";

/** Returns the package's launcher. Throws `UsageError` if it has not been built. */
export function builtPackage(root: string = ROOT): string {
  const launcher = resolve(root, LAUNCHER);
  if (!existsSync(launcher)) throw new UsageError(`Build the package in ${root} first: npm run package -- bundle`);
  return launcher;
}

/** Returns the launcher of a commit, or of a clone whose bundle is built. */
export function builtBaseline(commitOrDirectory: string): string {
  return existsSync(commitOrDirectory) ? builtPackage(commitOrDirectory) : builtCommit(commitOrDirectory);
}

/** Returns the version that a launcher's sources have. */
export function releaseOf(launcher: string): string {
  return (JSON.parse(readFileSync(resolve(launcher, "../../../package.json"), "utf8")) as { version: string }).version;
}

/** Returns the launcher of a commit of this repository, which is built once and kept in the user's cache. */
export function builtCommit(revision: string): string {
  return builtPackage(builtPart(revision, "bundle"));
}

/** Returns the module of a commit's client library for Node, which is kept likewise. */
export function builtLibrary(revision: string): string {
  return join(builtPart(revision, "client"), "dist/staging/client/index.js");
}

/** Returns the root of a copy of the commit, in which `npm run package` has built the part. */
function builtPart(revision: string, part: "bundle" | "client"): string {
  const run = (cwd: string, program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
  const commit = run(ROOT, "git", "rev-parse", "--verify", `${revision}^{commit}`).trim();
  const cache = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "strongroom-bench");
  const built = join(cache, part === "bundle" ? commit : `${commit}-${part}`);
  if (existsSync(built)) return built;
  process.stdout.write(`Building ${revision} in ${built}\n`);
  const building = `${built}.new`;
  rmSync(building, { recursive: true, force: true });
  mkdirSync(building, { recursive: true });
  run(ROOT, "git", "archive", `--output=${join(building, "sources.tar")}`, commit);
  run(building, "tar", "-xf", "sources.tar");
  run(building, "npm", "ci");
  run(building, "npm", "run", "package", "--", part);
  rmSync(join(building, "node_modules"), { recursive: true });
  renameSync(building, built);
  return built;
}
