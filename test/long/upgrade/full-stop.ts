/** Upgrades a cluster that is too old to do so while it serves, by the steps of `docs/guides/operate/upgrade.md`. */
import { match } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { present } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import { STRONGROOM } from "../../services/guarantees/server-process.ts";
import { report, type Upgrade } from "./upgrade.ts";

export async function upgradeByFullStop(upgrade: Upgrade): Promise<void> {
  const { cluster } = upgrade;
  const { local } = cluster;
  await tryOneNode(upgrade);

  for (const { index } of local.nodes) await local.kill(index, "SIGTERM");
  cluster.launchFrom(STRONGROOM);
  await Promise.all(local.nodes.map(({ index }) => local.restart(index)));
  await local.openNode(0);
  for (const { index } of local.nodes) await local.waitUntilServing(index);
  await upgrade.verify("all nodes stopped, upgraded, and unsealed at one of them");
  await upgrade.waitForMigrations();
  await upgrade.verify("migrated");
  await upgrade.consume();
  await upgrade.verifyAuditStreams();
  await upgrade.restoreSnapshot();
}

/** An operator who begins a rolling upgrade is told the steps, and can put the release back. */
async function tryOneNode(upgrade: Upgrade): Promise<void> {
  const { cluster, released } = upgrade;
  const { local } = cluster;
  await local.kill(0, "SIGTERM");
  cluster.launchFrom(STRONGROOM);
  await local.restart(0);
  const { logFile } = present(local.nodes[0], "the cluster has a node");
  await eventually(() => match(readFileSync(logFile, "utf8"), /refusing a member .*Stop all nodes/));
  // A sealed node gives `status` an exit code other than 0, and the error has its output.
  const status = await cluster.command(["status"]).catch(String);
  match(status.replaceAll(/\s+/g, " "), /member_too_old.*Stop all nodes.*Upgrade by a full stop/);
  report("one upgraded node refuses the older members, and names the steps");
  await cluster.replace(0, released);
  await upgrade.verify("that node is back on the release");
}
