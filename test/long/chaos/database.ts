/**
 * `npm run long -- chaos:database [--users N] [--kills N]`: creates, renews and revokes users of a real PostgreSQL server while
 * the leader is killed. Exit code 1 if the database then has a user that the cluster does not know.
 */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { startService } from "@strongroom/network/testing";
import { PostgresClient } from "@strongroom/secrets/testing";
import { churnUsers, mountDatabase } from "./database-users.ts";

const BASE_PORT = 24_700;

const { values } = parseArgs({
  options: { users: { type: "string", default: "1000" }, kills: { type: "string", default: "3" } },
});
const service = await startService("postgres", (port) => new PostgresClient(() => port).query("SELECT 1"));
const directory = mkdtempSync(join(tmpdir(), "strongroom-database-"));
const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: BASE_PORT });
try {
  await cluster.up();
  const parts = { cluster, postgres: new PostgresClient(() => service.port) };
  await mountDatabase(parts);
  const startedMs = performance.now();
  const result = await churnUsers(parts, { users: Number(values.users), kills: Number(values.kills) });
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(0);
  const { completed, failed, kills, violations } = result;
  process.stdout.write(
    `${completed} users created, renewed and revoked in ${seconds} s, with ${kills} leaders killed and ${failed} creations refused\n`,
  );
  for (const violation of violations) process.stdout.write(`VIOLATION: ${violation}\n`);
  process.stdout.write(`users that the cluster does not know: ${violations.length === 0 ? "none" : "see above"}\n`);
  process.exitCode = violations.length === 0 ? 0 : 1;
} finally {
  await cluster.close();
  await service.stop();
}
