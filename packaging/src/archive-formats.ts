/** Packs a folder so that the same files give the same bytes, on any system and for any user. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { zipSync } from "fflate";
import { createSync } from "tar";

/** Packs the folder `staging/NAME` of `release` into `NAME.tar.gz` there. */
export function writeTarball(root: string, release: string, name: string): void {
  const cwd = join(release, "staging");
  createSync(
    {
      cwd,
      file: join(release, `${name}.tar.gz`),
      strict: true,
      gzip: true,
      // This leaves out the owner, and the times other than `mtime`.
      portable: true,
      mtime: new Date(Number(commitTime(root)) * 1000),
      noDirRecurse: true,
      onWriteEntry(entry) {
        entry.mode = (entry.mode ?? 0) & 0o100 ? 0o755 : 0o644;
      },
    },
    pathsIn(cwd, name),
  );
}

/** Packs the folder `staging/NAME` of `release` into `NAME.zip` there. */
export function writeZip(root: string, release: string, name: string): void {
  const staging = join(release, "staging");
  const files = pathsIn(staging, name)
    .filter((path) => statSync(join(staging, path)).isFile())
    .map((path) => [path, readFileSync(join(staging, path))] as const);
  // The format has no time zones. Without its Z, the time is taken as local and written unchanged.
  const mtime = new Date(Number(commitTime(root)) * 1000).toISOString().slice(0, -1);
  writeFileSync(join(release, `${name}.zip`), zipSync(Object.fromEntries(files), { mtime }));
}

/** Seconds since 1970, for all files of a release. */
export function commitTime(root: string): string {
  return execFileSync("git", ["log", "-1", "--format=%ct"], { cwd: root, encoding: "utf8" }).trim();
}

function pathsIn(parent: string, name: string): string[] {
  const below = readdirSync(join(parent, name), { recursive: true, encoding: "utf8" });
  return [name, ...below.sort().map((path) => `${name}/${path}`)];
}
