import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export type Manifest = Readonly<Record<string, unknown>>;

export function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8")) as Manifest;
}

const DEVELOPMENT = new Set(["private", "workspaces", "scripts", "devDependencies"]);

/** Writes `manifest` without what only the development needs. Of its scripts, only `postinstall` stays. */
export function writeManifest(directory: string, manifest: Manifest): void {
  const released = Object.fromEntries(Object.entries(manifest).filter(([name]) => !DEVELOPMENT.has(name)));
  const { postinstall } = (manifest["scripts"] ?? {}) as Manifest;
  if (postinstall !== undefined) released["scripts"] = { postinstall };
  writeFileSync(join(directory, "package.json"), `${JSON.stringify(released, undefined, 2)}\n`);
}

/** Packs the package in `directory` into a tarball in `destination`. */
export function pack(directory: string, destination: string): void {
  execFileSync("npm", ["pack", "--silent", "--ignore-scripts", "--pack-destination", destination], {
    cwd: directory,
    stdio: ["ignore", "ignore", "inherit"],
  });
}
