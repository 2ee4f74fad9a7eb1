/**
 * `npm run long -- chaos:seal [--rounds N] [--seed N]`: changes the seal of a cluster while nodes are killed. Exit code 1 if a
 * node could then be unsealed by both seals, or by none.
 */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { SeededRandom } from "@strongroom/runtime/testing";
import { changeSeals } from "./seal-changes.ts";

const BASE_PORT = 24_740;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "10" },
    seed: { type: "string", default: String(Date.now() % 100_000) },
  },
});
const directory = mkdtempSync(join(tmpdir(), "strongroom-seal-"));
const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: BASE_PORT });
try {
  await cluster.up();
  const rounds = Number(values.rounds);
  const { changed, violations } = await changeSeals(cluster, { rounds, random: new SeededRandom(Number(values.seed)) });
  for (const violation of violations) process.stdout.write(`VIOLATION: ${violation}\n`);
  const verdict = violations.length === 0 ? "one seal unsealed every node after each" : "see above";
  process.stdout.write(`${rounds} changes of the seal, ${changed} took effect (seed ${values.seed}): ${verdict}\n`);
  process.exitCode = violations.length === 0 ? 0 : 1;
} finally {
  await cluster.close();
}
