/**
 * `npm run long -- upgrade [--skip-missing] [RELEASE…]` upgrades a cluster of each release to this checkout, and restores
 * its snapshot. A release is a commit in the changelog, `oldest` or `newest`. Without one, all releases are checked.
 */
import { ok } from "node:assert";
import { parseArgs } from "node:util";
import { findRelease, hasCommit, RELEASES } from "./release.ts";
import { checkUpgrade } from "./upgrade.ts";

const { values, positionals } = parseArgs({ allowPositionals: true, options: { "skip-missing": { type: "boolean" } } });
const releases = positionals.length === 0 ? RELEASES : positionals.map(findRelease);

const missing: string[] = [];
for (const { commit } of releases) if (!(await hasCommit(commit))) missing.push(commit);
ok(
  missing.length === 0 || values["skip-missing"],
  `this clone lacks the releases ${missing.join(", ")}: run git fetch --unshallow`,
);

for (const release of releases) {
  process.stdout.write(`Release ${release.name}, commit ${release.commit}\n`);
  if (missing.includes(release.commit)) process.stdout.write("SKIPPED, this clone does not have the commit\n");
  else await checkUpgrade(release);
}
