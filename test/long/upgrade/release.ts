/** The programs of releases, from git's history. */
import { join, resolve } from "node:path";
import { present } from "@strongroom/runtime";
import type { Release } from "../../quick/releases/frozen-release.ts";
import { run } from "../install/command.ts";

const cwd = resolve(import.meta.dirname, "../../..");

export function hasCommit(commit: string): Promise<boolean> {
  return run("git", ["cat-file", "-e", commit], { cwd }).then(
    () => true,
    () => false,
  );
}

/** Reads the facts of a release from its commit or tag. */
export async function releaseAt(revision: string): Promise<Release> {
  const git = (...words: string[]) => run("git", words, { cwd });
  const commit = (await git("rev-parse", "--short=8", `${revision}^{commit}`)).trim();
  const { version } = JSON.parse(await git("show", `${commit}:package.json`)) as { readonly version: string };
  const declaration = await git("grep", "-h", "export const SUPPORTED_VERSION", commit, "--", "packages");
  const clusterVersion = present(/= (\d+);/.exec(declaration)?.[1], "the release declares its cluster version");
  return { version, commit, clusterVersion: Number(clusterVersion) };
}

/** Returns the command of a release that runs from its sources. It is installed only once. */
export async function installSources({ commit }: Release): Promise<string> {
  return join(await installWith("release.sh", commit), "apps/cli/bin/strongroom.js");
}

/** Works like `installSources`, for the bundle, which starts faster. */
export async function installRelease({ commit }: Release): Promise<string> {
  return join(await installWith("release-bundle.sh", commit), "lib/bin/strongroom.js");
}

async function installWith(script: string, commit: string): Promise<string> {
  return (await run(join(cwd, "test/programs", script), [commit])).trim();
}
