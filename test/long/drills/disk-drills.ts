/** Drills in which a disk fills up, or audit records cannot be kept or delivered. */
import assert from "node:assert/strict";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Drill, OnCall } from "./drill.ts";
import { LOW_BYTES, MIB, ONE_NODE, THREE_NODES } from "./plans.ts";
import type { Site } from "./site.ts";

/** A record has an HMAC of this length, with its quotes, for each value. */
const VALUE_BYTES = 80;
const VALUES = Array.from({ length: 1000 }, (_, i) => String(i));

/** Makes the node write audit records of about this size, and nothing else. */
async function record(site: Site, bytes: number): Promise<void> {
  for (let written = 0; written < bytes; written += 2 * VALUES.length * VALUE_BYTES)
    await site.write("sys/tools/random", { filler: VALUES });
}

/** Enables a file device in a new folder, and returns the folder. */
async function enableDevice(site: Site, parent: string): Promise<string> {
  const folder = join(parent, "trail");
  mkdirSync(folder, { recursive: true });
  await site.write("sys/audit/trail", { type: "file", options: { file_path: join(folder, "audit.log") } });
  return folder;
}

/** Returns when the device has failed. */
async function breakDevice(site: Site, onCall: OnCall, folder: string) {
  rmSync(folder, { recursive: true });
  await record(site, 1);
  return onCall.paged("audit_device_failing");
}

const low: Drill = {
  name: "a disk is nearly full",
  kinds: ["disk_low"],
  plan: THREE_NODES,
  fillsDisk: true,
  async run(site, onCall) {
    site.disk(1).fill(LOW_BYTES / 2);
    const remedy = await onCall.paged("disk_low", 1);
    await onCall.fires({ alertname: "StrongroomDiskLow" }, 1);
    await onCall.until("another node to show it", async () => (await site.status(0)).includes("disk_low: On node-1"));
    remedy.says("enlarge it");
    site.disk(1).free();
    await remedy.cleared();
  },
};

const full: Drill = {
  name: "a node starts on a full disk",
  kinds: ["disk_full"],
  plan: ONE_NODE,
  fillsDisk: true,
  async run(site, onCall) {
    await site.cluster.kill(0);
    // A node on a disk that has filled up slowly has spent its reserve.
    rmSync(join(site.dataPath(0), "reserve"), { force: true });
    site.disk(0).fill(0);
    const started = site.start(0);
    started.catch(() => {});
    const remedy = await onCall.paged("disk_full");
    remedy.says("enlarge it");
    site.disk(0).free();
    await started;
    await remedy.cleared();
  },
};

const unrecorded: Drill = {
  name: "no audit record can be written",
  kinds: ["audit_unavailable"],
  plan: {
    ...ONE_NODE,
    // The records get the disk, so that the log does not run into its end first.
    prepare(site) {
      site.configure(0, { path: join(site.directory, "data") }, { audit_stream: { path: site.dataPath(0) } });
      return ONE_NODE.prepare(site);
    },
  },
  fillsDisk: true,
  async run(site, onCall) {
    site.disk(0).fill(0);
    await onCall.until("a refusal", () =>
      record(site, 1).then(
        () => false,
        () => true,
      ),
    );
    const remedy = await onCall.paged("audit_unavailable");
    remedy.says("Free space");
    site.disk(0).free();
    await remedy.cleared();
  },
};

const failingDevice: Drill = {
  name: "an audit device fails, is repaired, fails again, and is given up",
  kinds: ["audit_device_failing"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const folder = await enableDevice(site, site.directory);
    const first = await breakDevice(site, onCall, folder);
    const began = async () => site.prometheus.select('changes(ALERTS_FOR_STATE{kind="audit_device_failing"}[10m]) > 0');
    const before = await began();
    await site.restartWith(0, {});
    await onCall.paged("audit_device_failing");
    assert.deepEqual(await began(), before, "the restart has ended the alert");
    first.says("Repair the device");
    mkdirSync(folder);
    await first.cleared();
    const second = await breakDevice(site, onCall, folder);
    await second.run("audit disable");
    await second.cleared();
  },
};

const dropped: Drill = {
  name: "records are deleted before a device has them",
  kinds: ["audit_records_dropped"],
  plan: ONE_NODE,
  async run(site, onCall) {
    await breakDevice(site, onCall, await enableDevice(site, site.directory));
    await record(site, 8 * MIB);
    const remedy = await onCall.paged("audit_records_dropped");
    await remedy.run("audit disable");
    await remedy.cleared();
  },
};

const sharedDisk: Drill = {
  name: "an audit device is on the node's disk, which fills up",
  kinds: ["audit_device_shares_disk", "audit_device_paused"],
  // A site of its own: the node would delete the records of earlier drills to make room, and the device would go on.
  plan: { ...ONE_NODE },
  fillsDisk: true,
  async run(site, onCall) {
    await enableDevice(site, site.diskPath(0));
    site.disk(0).fill(1.75 * LOW_BYTES);
    await record(site, 1);
    const paused = await onCall.paged("audit_device_paused");
    paused.says("free other space");
    site.disk(0).fill(3 * LOW_BYTES);
    await paused.cleared();
    const shared = await onCall.paged("audit_device_shares_disk");
    await shared.run("audit disable");
    await shared.cleared();
    site.disk(0).free();
  },
};

const deletedEarly: Drill = {
  name: "audit records make room on a disk",
  kinds: ["audit_deleted_early"],
  plan: ONE_NODE,
  fillsDisk: true,
  async run(site, onCall) {
    await record(site, 4 * MIB);
    // The ordinary retention may make room first, so the disk fills up again and again.
    await onCall.until("an early deletion", () => {
      site.disk(0).fill(1.125 * LOW_BYTES);
      return site.reports(0, "audit_deleted_early");
    });
    const remedy = await onCall.paged("audit_deleted_early");
    remedy.says("enlarge it");
    site.disk(0).free();
    await remedy.cleared();
  },
};

const historyShort: Drill = {
  name: "audit records reach their size limit",
  kinds: ["audit_history_short"],
  // A site of its own, because the remedy changes the limit.
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    await record(site, 8 * MIB);
    const remedy = await onCall.paged("audit_history_short");
    assert.match(remedy.finding, /cover 0 of 30 days/);
    remedy.says("Raise retention_size");
    site.configure(0, {}, { audit_stream: { retention_size: 256 * MIB } });
    await site.cluster.kill(0, "SIGTERM");
    await site.cluster.startNode(0);
    await remedy.cleared();
  },
};

export const DISK_DRILLS: readonly Drill[] = [
  low,
  full,
  failingDevice,
  dropped,
  deletedEarly,
  historyShort,
  sharedDisk,
  unrecorded,
];
