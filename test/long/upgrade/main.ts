/**
 * `npm run long -- upgrade` upgrades three nodes of the previous release to this checkout while they serve.
 * `npm run long -- upgrade COMMIT` does it by a full stop for an older release, from 0.5.0 on.
 */
import { ok } from "node:assert";
import { parseArgs } from "node:util";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import { previousRelease } from "../../quick/releases/frozen-release.ts";
import { upgradeByFullStop } from "./full-stop.ts";
import { hasCommit, releaseAt } from "./release.ts";
import { upgradeWhileServing } from "./rolling.ts";
import { Upgrade } from "./upgrade.ts";

const [commit = previousRelease().commit] = parseArgs({ allowPositionals: true }).positionals;
ok(await hasCommit(commit), `this clone lacks the commit ${commit}: run git fetch --unshallow`);
const release = await releaseAt(commit);
process.stdout.write(`Release ${release.version}, commit ${release.commit}\n`);
const isPrevious = release.clusterVersion >= PREVIOUS_RELEASE.clusterVersion;
await Upgrade.run(release, isPrevious ? upgradeWhileServing : upgradeByFullStop);
