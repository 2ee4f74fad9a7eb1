/**
 * `npm run long -- chaos:archive [--rounds N] [--seed N]`: a cluster archives its log to SeaweedFS while leaders die, the
 * store fails, and keys and members change. Exit code 1 if a restore differs from the state that the cluster had then.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { BucketStore } from "@strongroom/backup";
import { seaweedBucket, seaweedIsReady } from "@strongroom/backup/testing";
import { LocalCluster } from "@strongroom/cli";
import { startService } from "@strongroom/network/testing";
import { SeededRandom } from "@strongroom/runtime/testing";
import { StoreProxy } from "../../support/store-proxy.ts";
import { ArchivingCluster } from "./archive-faults.ts";
import { checkDamage, checkGap, checkMoments } from "./archive-verdict.ts";

const BASE_PORT = 24_400;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "2" },
    seed: { type: "string", default: String(Date.now() % 100_000) },
  },
});
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const random = new SeededRandom(Number(values.seed));
const directory = mkdtempSync(join(tmpdir(), "strongroom-archive-"));
const seaweed = await startService("seaweedfs", seaweedIsReady, {});
const proxy = new StoreProxy(() => seaweed.port);
const cluster = await LocalCluster.create({ directory, nodes: 3, workers: 1, basePort: BASE_PORT });
try {
  await proxy.listen();
  await cluster.up();
  const store = new BucketStore({ ...(await seaweedBucket(seaweed.port, "backups")), pathPrefix: "chaos" });
  const place = { store, workDirectory: join(directory, "replay") };
  const scene = new ArchivingCluster(cluster, proxy, random);
  await scene.schedule("chaos");
  const moments = await scene.suffer(Number(values.rounds), print);
  const violations = [...(await checkMoments(place, moments)), ...(await checkDamage(place, random))];
  print("the store is full until the log has passed the archive");
  violations.push(...(await checkGap(place, await scene.outrun())));
  for (const violation of violations) print(`VIOLATION: ${violation}`);
  const verdict =
    violations.length === 0 ? "each restore had the cluster's digest, or named the last good time" : "see above";
  print(`${scene.writes} writes and ${moments.length} moments (seed ${values.seed}): ${verdict}`);
  process.exitCode = violations.length === 0 ? 0 : 1;
} finally {
  await cluster.close();
  proxy.close();
  await seaweed.stop();
  rmSync(directory, { recursive: true, force: true });
}
