import { cp, mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { Release } from "../../quick/releases/frozen-release.ts";
import { run } from "../install/command.ts";
import { released } from "../install/ways.ts";
import { installRelease } from "../upgrade/release.ts";

/** Unpacks the archive in `dist` as `new` in `share`. The release `earlier` becomes `old`, with the files that a server uses. */
export async function unpackReleases(root: string, share: string, earlier: Release | undefined): Promise<void> {
  await mkdir(join(share, "new"));
  await run("tar", ["-xzf", await released(root, /-linux-x64\.tar\.gz$/), "--strip-components=1"], {
    cwd: join(share, "new"),
  });
  if (earlier === undefined) return;
  const old = resolve(await installRelease(earlier), "../../..");
  for (const path of ["bin", "lib", "package.json", "packaging/debian"])
    await cp(join(old, path), join(share, "old", path), { recursive: true });
  await cp(join(share, "new/lib/node"), join(share, "old/lib/node"));
}
