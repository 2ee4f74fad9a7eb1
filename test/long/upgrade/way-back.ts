/** `npm run long -- way-back`: upgrades a cluster of the last release on machines, and goes back in both ways of the guide. */
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import { present } from "@strongroom/runtime";
import { previousRelease } from "../../quick/releases/frozen-release.ts";
import { exampleOf } from "../../services/docs/guide.ts";
import type { Machine } from "../install/machine.ts";
import { onNetwork } from "../install/setup-trials.ts";
import { unpackReleases } from "../year/releases.ts";
import { Site, soon } from "../year/site.ts";
import { STEPS } from "../year/steps.ts";

const root = resolve(import.meta.dirname, "../../..");
const last = previousRelease();
const OLD_FOLDER = { "/opt/strongroom-OLD-linux-x64": "/opt/share/old" };
/** The first two trials of the members' listeners end in this time. */
const TRIALS_MS = 15_000;

/** Returns the commands of one of the guide's examples. The machines' shell is root's. */
function commandsOf(number: number, replacements = {}): string[] {
  const lines = exampleOf("operate/upgrade.md", replacements, number).trim().split("\n");
  return lines.map((line) => line.replace(/^sudo | +#.*/g, ""));
}

async function upgrade(site: Site, machine: Machine): Promise<void> {
  site.release = "new";
  await site.install(machine);
  // The unit allows three starts a minute, and this run is faster than an operator.
  await machine.shell("systemctl reset-failed strongroom; systemctl restart strongroom");
  await site.unseal(machine);
  await machine.shell("rm /etc/logrotate.d/strongroom");
  await site.run(machine, "env -u VAULT_TOKEN strongroom setup");
  await machine.shell("grep -F /var/log/strongroom/audit.log /etc/logrotate.d/strongroom");
}

async function expectLastRelease(site: Site): Promise<void> {
  for (const machine of site.machines) {
    const version = await machine.shell("/opt/share/old/bin/strongroom version");
    assert.ok(version.includes((await site.status(machine)).strongroom_commit), version);
    assert.equal(await soon(() => site.run(machine, "strongroom kv get -field=user secret/app")), "alice");
  }
}

async function goBackWithData(site: Site): Promise<void> {
  const machine = present(site.machines.at(-1), "a machine runs");
  await upgrade(site, machine);
  assert.notEqual((await site.status(machine)).strongroom_commit, (await site.status(site.first)).strongroom_commit);
  const commands = commandsOf(0, OLD_FOLDER);
  for (const command of commands.slice(0, -1)) await site.run(machine, command);
  await site.unseal(machine, commands.at(-1));
  await expectLastRelease(site);
  await site.expect([]);
}

async function goBackToSnapshot(site: Site): Promise<void> {
  await site.run(site.first, "cd /root; strongroom operator raft snapshot save before-upgrade.snap");
  for (const machine of site.machines) await upgrade(site, machine);
  const raised = `strongroom_cluster_version ${SUPPORTED_VERSION}`;
  await soon(() =>
    site.run(site.first, `strongroom read -format=raw 'sys/metrics' format=prometheus | grep '${raised}'`),
  );
  await setTimeout(TRIALS_MS);
  await site.expect([]);
  await site.run(site.first, "strongroom kv put secret/app user=bob");

  for (const command of commandsOf(1, OLD_FOLDER))
    for (const machine of site.machines) await site.run(machine, command);
  const [restore, joinCluster = ""] = commandsOf(2);
  const printed = await site.run(site.first, `cd /root; ${restore}`, { input: site.shares.join("\n"), code: 3 });
  const lines = printed.match(/srsetup\.\S+/g) ?? [];
  for (const [index, machine] of site.machines.slice(1).entries())
    await site.run(machine, `env -u VAULT_TOKEN ${joinCluster}`, {
      input: present(lines[index], `a join line is in: ${printed}`),
    });
  await expectLastRelease(site);
  await site.expect(["restore_hold", "restore_unreconciled"], ["backup_outdated"]);
}

const folder = await mkdtemp(join(tmpdir(), "strongroom-way-back-"));
try {
  const summary = await onNetwork(root, join(folder, "machines"), async (network) => {
    await unpackReleases(root, join(folder, "machines/share"), last);
    const site = new Site(network);
    for (const step of [present(STEPS["setup"], "the year begins with it"), goBackWithData, goBackToSnapshot]) {
      await step(site);
      process.stdout.write(`✓ ${step.name}\n`);
    }
    return `way back: both ways lead to ${last.version}\n`;
  });
  process.stdout.write(summary);
} finally {
  await rm(folder, { recursive: true, force: true });
}
