/** Earlier releases, from git's history. */
import { join, resolve } from "node:path";
import { run } from "../install/command.ts";

const cwd = resolve(import.meta.dirname, "../..");

export function hasCommit(commit: string): Promise<boolean> {
  return run("git", ["cat-file", "-e", commit], { cwd }).then(
    () => true,
    () => false,
  );
}

/** Returns a folder with the sources of a commit and the dependencies that they need to run. It is installed only once. */
export async function installRelease(commit: string): Promise<string> {
  return (await run(join(cwd, "test/services/release.sh"), [commit])).trim();
}
