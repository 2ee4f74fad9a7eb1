/** Replaces one node after another while applications read, write and log in. None of their requests may fail. */
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import { STRONGROOM } from "../../services/guarantees/server-process.ts";
import { Applications } from "./applications.ts";
import { report, type Upgrade } from "./upgrade.ts";

export async function upgradeWhileServing(upgrade: Upgrade): Promise<void> {
  await replaceNodes(upgrade);
  await upgrade.consume();
  await upgrade.verifyAuditStreams();
  await upgrade.narrowOpenSettings();
  await upgrade.restoreSnapshot();
}

async function replaceNodes(upgrade: Upgrade): Promise<void> {
  const { cluster, release, released, writer } = upgrade;
  await using applications = await Applications.start(writer);
  const replace = async (node: number, program: string): Promise<void> => {
    await cluster.replace(node, program);
    await applications.keepWorking();
  };

  const leader = await cluster.local.leader();
  const [first, second] = [(leader + 1) % 3, (leader + 2) % 3];
  await replace(first, STRONGROOM);
  await upgrade.verify("one node upgraded");
  await replace(first, released);
  await upgrade.verify("that node is back on the release");
  await replace(first, STRONGROOM);
  await replace(second, STRONGROOM);
  // Migrations that need no new cluster version begin here, beside a member of the release.
  await cluster.lead(first);
  await upgrade.verify("two nodes upgraded, and one of them leads");
  await replace(leader, STRONGROOM);
  await upgrade.waitForMigrations();
  await upgrade.verify("all nodes upgraded and migrated");

  if (release.clusterVersion === SUPPORTED_VERSION) {
    await replace(first, released);
    await cluster.lead(first);
    await upgrade.verify("a node is back on the release after the migrations, and leads");
    await replace(first, STRONGROOM);
  }
  report(`no request failed: ${await applications.stop()}`);
}
