/**
 * `npm run long -- chaos:watch [--writes N] [--kills N]`: watches writes while leaders are killed. Exit code 1 if a watcher
 * missed a change, or saw one twice or out of order.
 */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { watchWrites } from "./watched-writes.ts";

const BASE_PORT = 24_900;
const VIOLATIONS_SHOWN = 20;

const { values } = parseArgs({
  options: { writes: { type: "string", default: "10000" }, kills: { type: "string", default: "10" } },
});
const [writes, kills] = [Number(values.writes), Number(values.kills)];
if (!(kills >= 1 && writes >= kills)) throw new Error("--kills must be at least 1, and --writes at least as large");
const directory = mkdtempSync(join(tmpdir(), "strongroom-watch-"));
const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: BASE_PORT });
try {
  await cluster.up();
  const { stored, reconnects, violations } = await watchWrites(cluster, { writes, kills });
  process.stdout.write(
    `${writes} writes acknowledged, ${stored} stored, ${kills} leaders killed, ${reconnects} reconnects of 3 watchers\n`,
  );
  for (const violation of violations.slice(0, VIOLATIONS_SHOWN)) process.stdout.write(`VIOLATION: ${violation}\n`);
  process.stdout.write(
    `changes missing, repeated or out of order: ${violations.length === 0 ? "none" : "see above"}\n`,
  );
  process.exitCode = violations.length === 0 ? 0 : 1;
} finally {
  await cluster.close();
}
