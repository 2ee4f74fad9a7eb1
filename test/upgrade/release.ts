/** Earlier releases, from git's history. */
import { mkdir, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { run } from "../install/command.ts";

const cwd = resolve(import.meta.dirname, "../..");

export function hasCommit(commit: string): Promise<boolean> {
  return run("git", ["cat-file", "-e", commit], { cwd }).then(
    () => true,
    () => false,
  );
}

/** Creates `folder` with the sources of a commit and the dependencies that they need to run. */
export async function installRelease(commit: string, folder: string): Promise<void> {
  const archive = join(folder, "release.tar");
  await mkdir(folder);
  await run("git", ["archive", `--output=${archive}`, commit], { cwd });
  await run("tar", ["-xf", archive], { cwd: folder });
  await rm(archive);
  await run("npm", ["ci", "--omit=dev", "--omit=optional", "--prefer-offline", "--no-audit"], { cwd: folder });
}
