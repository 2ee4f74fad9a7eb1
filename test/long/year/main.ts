/**
 * `npm run long -- year [STEP...]`: a cluster's first year on machines with systemd. Release 0.5.0 sets it up if the step
 * `upgrade` is among the steps, and otherwise the archive in `dist`.
 */
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { run } from "../install/command.ts";
import { onNetwork } from "../install/setup-trials.ts";
import { releaseAt } from "../upgrade/release.ts";
import { unpackReleases } from "./releases.ts";
import { Site } from "./site.ts";
import { STEPS } from "./steps.ts";

const root = resolve(import.meta.dirname, "../../..");
const names = process.argv.length > 2 ? ["setup", ...process.argv.slice(2)] : Object.keys(STEPS);
assert(
  names.every((name) => name in STEPS),
  `the steps are ${Object.keys(STEPS).join(", ")}`,
);

const folder = await mkdtemp(join(tmpdir(), "strongroom-year-"));
try {
  await run(join(root, "test/programs/install.sh"), ["faketime", "faketime"]);
  const summary = await onNetwork(root, join(folder, "machines"), async (network) => {
    await unpackReleases(
      root,
      join(folder, "machines/share"),
      names.includes("upgrade") ? await releaseAt("0497c5c6") : undefined,
    );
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
