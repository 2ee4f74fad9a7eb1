/**
 * `npm run long -- freeze COMMIT` lets the release of that commit or tag store data with throw-away keys, and saves it in
 * `test/releases` with the answers that it must give.
 */
import { ok } from "node:assert";
import { cpSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { present } from "@strongroom/runtime";
import { PACKED, saveRelease, TIMELINE_VERSION } from "../../quick/releases/frozen-release.ts";
import { storeOtherData } from "./all-data.ts";
import { Archive } from "./archive.ts";
import { storeAuditData } from "./audit-data.ts";
import { storeBasicData } from "./basic-data.ts";
import { installSources, releaseAt } from "./release.ts";
import { ReleaseCluster } from "./release-cluster.ts";
import { Writer } from "./writer.ts";

const ARCHIVE_VERSION = 12;
/** The table, and the audit records: those of all requests would be far larger than the data. */
const EARLY_FILES = /^(?:state-.*|audit)$/;
/** Room that a node keeps free, and makes again. */
const RESERVE = "reserve";

const { positionals } = parseArgs({ allowPositionals: true });
ok(positionals.length === 1, "name the commit or the tag of one release");
const release = await releaseAt(String(positionals[0]));
const program = await installSources(release);
const hasArchivedLog = release.clusterVersion >= ARCHIVE_VERSION;
const hasTimelines = release.clusterVersion >= TIMELINE_VERSION;

await using cluster = await ReleaseCluster.create(1);
const { local, folder } = cluster;
const { dataDir } = present(local.nodes[0], "the cluster has a node");
const writer = new Writer(cluster);
const packed = join(folder, "packed");
const archive = new Archive(writer);

function copyFromDirectory(isWanted: (name: string) => boolean): void {
  for (const name of readdirSync(dataDir).filter(isWanted)) {
    cpSync(join(dataDir, name), join(packed, PACKED.directory, name), { recursive: true });
  }
}

/** The frozen directory has the table of this moment and the log of the end, as after a loss of power. */
async function copyEarlyFiles(): Promise<void> {
  await local.kill(0, "SIGTERM");
  copyFromDirectory((name) => EARLY_FILES.test(name));
  await cluster.replace(0, program);
}

try {
  mkdirSync(packed);
  cluster.launchFrom(program);
  await local.up();
  await cluster.waitForVersion(release.clusterVersion);
  if (hasArchivedLog) await archive.begin();
  if (hasTimelines) await archive.restore(dataDir);
  await storeBasicData(writer);
  if (hasTimelines) await storeAuditData(writer, join(dataDir, "audit"), () => cluster.replace(0, program));
  await copyEarlyFiles();
  await storeOtherData(writer, release.clusterVersion);
  if (hasArchivedLog) await archive.copyTo(join(packed, PACKED.archive));
  await cluster.command(["operator", "raft", "snapshot", "save", join(packed, PACKED.snapshot)]);
  await local.kill(0);
  copyFromDirectory((name) => !EARLY_FILES.test(name) && name !== RESERVE);

  // The checks log in and issue certificates, whose rows need not be frozen.
  await cluster.replace(0, program);
  await writer.record();
  await writer.recordAccepted();

  const keys = { rootToken: local.rootToken, unsealKeys: local.unsealKeys.slice(0, local.threshold) };
  const frozen = { ...release, frozenAt: new Date().toISOString(), ...keys, hasArchivedLog };
  process.stdout.write(`Frozen: ${saveRelease(frozen, writer.answers, packed)}\n`);
} catch (error) {
  cluster.printLogs();
  throw error;
} finally {
  for (const checks of writer.liveChecks) await checks.close?.();
}
