/** An installation of the bundle in a folder, which a test replaces under a running server. */
import { execFileSync } from "node:child_process";
import { cpSync, globSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RELEASE_RECORD, type ReleaseRecord } from "@strongroom/os/release";

const ROOT = join(import.meta.dirname, "../../..");

/** Copies the bundle into `folder`, and returns its entry point. Builds it first, unless the run has done so. */
export function installBundle(folder: string): string {
  if (!process.env["TEST_BUNDLE"]) execFileSync("npm", ["run", "--silent", "package", "--", "code"], { cwd: ROOT });
  for (const path of ["bin", "lib", "package.json"]) cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  return join(folder, "lib/bin/strongroom.js");
}

/** Turns the installation into release 99.0.0, which has the same code. */
export function installNextRelease(folder: string): void {
  const file = join(folder, "lib", RELEASE_RECORD);
  const { pack } = JSON.parse(readFileSync(file, "utf8")) as ReleaseRecord;
  const next: ReleaseRecord = { version: "99.0.0", commit: "99999999", pack: "release-next.pack" };
  renameSync(join(folder, "lib", pack), join(folder, "lib", next.pack));
  writeFileSync(file, JSON.stringify(next));
}

/** Replaces each file of the installation but its record, as a package manager does, by one that fails when it is loaded. */
export function spoilFiles(folder: string): void {
  for (const path of globSync("lib/**", { cwd: folder }).map((name) => join(folder, name))) {
    if (!statSync(path).isFile() || path.endsWith(RELEASE_RECORD)) continue;
    rmSync(path);
    writeFileSync(path, 'throw new Error("a file of another release was loaded");\n');
  }
}
