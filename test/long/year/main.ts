/**
 * `npm run long -- year [STEP...]`: a cluster's first year on machines with systemd. Release 0.5.0 sets it up if the step
 * `upgrade` is among the steps, and otherwise the archive in `dist`.
 */
import assert from "node:assert/strict";
import { cp, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { run } from "../install/command.ts";
import { onNetwork } from "../install/setup-trials.ts";
import { released } from "../install/ways.ts";
import { findRelease, installRelease } from "../upgrade/release.ts";
import { Site } from "./site.ts";
import { STEPS } from "./steps.ts";

const root = resolve(import.meta.dirname, "../../..");
const names = process.argv.length > 2 ? ["setup", ...process.argv.slice(2)] : Object.keys(STEPS);
assert(
  names.every((name) => name in STEPS),
  `the steps are ${Object.keys(STEPS).join(", ")}`,
);

/** The old release gets the files of its archive that a server uses. */
async function unpack(share: string): Promise<void> {
  await mkdir(join(share, "new"));
  await run("tar", ["-xzf", await released(root, /-linux-x64\.tar\.gz$/), "--strip-components=1"], {
    cwd: join(share, "new"),
  });
  if (!names.includes("upgrade")) return;
  const old = resolve(await installRelease(findRelease("0497c5c6")), "../../..");
  for (const path of ["bin", "lib", "package.json", "packaging/debian"])
    await cp(join(old, path), join(share, "old", path), { recursive: true });
  await cp(join(share, "new/lib/node"), join(share, "old/lib/node"));
}

const folder = await mkdtemp(join(tmpdir(), "strongroom-year-"));
try {
  await run(join(root, "test/programs/install.sh"), ["faketime", "faketime"]);
  const summary = await onNetwork(root, join(folder, "machines"), async (network) => {
    await unpack(join(folder, "machines/share"));
    const site = new Site(network);
    if (!names.includes("upgrade")) site.release = "new";
    for (const [name, step] of Object.entries(STEPS).filter(([each]) => names.includes(each))) {
      const startMs = performance.now();
      await step(site);
      await site.expectHealthy();
      process.stdout.write(`✓ ${name}: ${((performance.now() - startMs) / 1000).toFixed(0)} s\n`);
    }
    return `year: ${new Set(names).size} steps passed\n`;
  });
  process.stdout.write(summary);
} finally {
  await rm(folder, { recursive: true, force: true });
}
