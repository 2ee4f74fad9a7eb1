/** Drills of backups that fail, and of a restore. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createCluster } from "../../services/local-cluster.ts";
import { headsReported } from "../chaos/audit-heads.ts";
import type { Drill } from "./drill.ts";
import { ONE_NODE } from "./plans.ts";
import { BASE_PORT } from "./site.ts";

const failing: Drill = {
  name: "the folder of the backups is gone for a quarter of an hour",
  kinds: ["backup_failing", "backup_old"],
  // The clock cannot go back afterwards, so no other drill shares the site.
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    const control = await site.restartWithClock(0);
    const folder = join(site.directory, "backups");
    mkdirSync(folder);
    const schedule = { interval: "5s", storage_type: "local", path_prefix: folder };
    await site.write("sys/storage/raft/snapshot-auto/config/often", schedule);
    rmSync(folder, { recursive: true, maxRetries: 5 });
    writeFileSync(folder, "");
    const failed = await onCall.paged("backup_failing");
    control.setClockOffset(900_000);
    const remedies = [failed, await onCall.paged("backup_old")];
    for (const remedy of remedies) {
      assert.match(await remedy.run("read"), /ENOTDIR|EEXIST|not a (?:folder|directory)/);
      remedy.says("Repair the store");
    }
    rmSync(folder);
    mkdirSync(folder);
    await Promise.all(remedies.map((remedy) => remedy.cleared()));
  },
};

const sameDisk: Drill = {
  name: "the backups lie beside the data",
  kinds: ["backup_shares_disk"],
  // Only in a sandbox does the node have a disk of its own.
  fillsDisk: true,
  plan: ONE_NODE,
  async run(site, onCall) {
    const path = "sys/storage/raft/snapshot-auto/config/near";
    await site.write(path, { interval: "1h", storage_type: "local", path_prefix: join(site.diskPath(0), "backups") });
    const remedy = await onCall.paged("backup_shares_disk");
    await remedy.run("write", { values: { FOLDER: join(site.directory, "other-disk") } });
    await remedy.cleared();
    await site.cluster.request(0, { method: "DELETE", path });
  },
};

const restore: Drill = {
  name: "a backup is restored, and its hold is released too early",
  kinds: ["restoring_backup", "restore_hold", "restore_unreconciled", "restore_tasks"],
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    const { cluster } = site;
    const [backup = "", pipe = "", records = ""] = ["backup", "pipe", "records"].map((name) =>
      join(site.directory, name),
    );
    const token = String((await site.write("auth/token/create", { policies: ["default"] }))["client_token"]);
    const lookUp = async () =>
      (await cluster.request(0, { method: "GET", path: "auth/token/lookup-self", token })).status;
    await site.write("sys/policies/acl/old", { policy: 'path "secret/*" { capabilities = ["read"] }' });
    await headsReported(cluster, site.dataPath(0));
    await site.shell(0, `strongroom operator raft snapshot save ${backup}`);
    await site.write("auth/token/revoke", { token });
    await cluster.request(0, { method: "DELETE", path: "sys/policies/acl/old" });
    await site.write("secret/data/lost", { data: { password: "after the backup" } });
    await cluster.kill(0);
    cpSync(join(site.dataPath(0), "audit"), records, { recursive: true });
    rmSync(site.dataPath(0), { recursive: true });

    // A pipe stands for a slow source.
    execFileSync("mkfifo", [pipe]);
    site.configure(0, { restore: { file: pipe } });
    const started = site.start(0);
    started.catch(() => {});
    const restoring = await onCall.paged("restoring_backup");
    restoring.says("check the source");
    await writeFile(pipe, readFileSync(backup));
    await started;
    await restoring.cleared();

    const hold = await onCall.paged("restore_hold");
    assert.match(await hold.run("operator raft hold status"), /not reconciled/);
    await hold.run("operator raft hold release");
    await hold.cleared();

    const unreconciled = await onCall.paged("restore_unreconciled");
    assert.equal(await lookUp(), 200);
    await unreconciled.run("operator raft hold reconcile", { values: { AUDIT_FILES: records } });
    assert.equal(await lookUp(), 403);
    assert.match(await unreconciled.run("operator raft hold status"), /withdrawn: sys\/policies\/acl\/old/);
    await cluster.request(0, { method: "DELETE", path: "sys/policies/acl/old" });
    await unreconciled.run("operator raft hold done", { values: { PATH: "sys/policies/acl/old" } });
    await unreconciled.cleared();

    const tasks = await onCall.paged("restore_tasks");
    const listed = await tasks.run("operator raft hold status");
    for (const [, PATH = ""] of listed.matchAll(/^ {2}[a-z ]+: (\S+) \(/gm))
      await tasks.run("operator raft hold done", { values: { PATH } });
    await tasks.cleared();
  },
};

const byCommand: Drill = {
  name: "a backup is restored by the command, and reconciled during its hold",
  kinds: ["restore_unreconciled", "restore_hold"],
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    const [backup, records] = [join(site.directory, "backup"), join(site.directory, "records")];
    const token = String((await site.write("auth/token/create", { policies: ["default"] }))["client_token"]);
    await headsReported(site.cluster, site.dataPath(0));
    await site.shell(0, `strongroom operator raft snapshot save ${backup}`);
    await site.write("auth/token/revoke", { token });
    await site.cluster.request(0, { method: "DELETE", path: "sys/policies/acl/former" });
    await site.cluster.kill(0, "SIGTERM");
    cpSync(join(site.dataPath(0), "audit"), records, { recursive: true });
    rmSync(site.dataPath(0), { recursive: true });
    await site.shell(0, `strongroom operator raft snapshot restore -data-dir=${site.dataPath(0)} ${backup}`);
    await site.start(0);
    const remedy = await onCall.paged("restore_unreconciled");
    await remedy.run("operator raft hold reconcile", { values: { AUDIT_FILES: records } });
    assert.equal((await site.cluster.request(0, { method: "GET", path: "auth/token/lookup-self", token })).status, 403);
    assert.match(await remedy.run("operator raft hold status"), /withdrawn: sys\/policies\/acl\/former/);
    await remedy.run("operator raft hold done", { values: { PATH: "sys/policies/acl/former" } });
    await remedy.cleared();
    const hold = await onCall.paged("restore_hold");
    await hold.run("operator raft hold release");
    await hold.cleared();
  },
};

const rival: Drill = {
  name: "a restored cluster is released by force beside its original",
  kinds: ["rival_cluster"],
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    const store = { storage_type: "local", path_prefix: join(site.directory, "backups") };
    await site.write("sys/storage/raft/snapshot-auto/config/main", { ...store, interval: "1h", log_window: "24h" });
    await onCall.until("a backup", async () => /Restorable \(main\) +\S+Z/.test(await site.status(0)));
    const place = { directory: join(site.directory, "other"), basePort: BASE_PORT + 50 };
    const other = await createCluster({ ...place, nodes: 1, workers: 1, config: ONE_NODE.config });
    site.onClose(() => other.close());
    await site.shell(
      0,
      `strongroom operator raft snapshot restore -data-dir=${other.nodes[0]?.dataDir} ${store.path_prefix}`,
    );
    await other.startNode(0);
    const token = site.cluster.rootToken;
    const release = { method: "DELETE", path: "sys/storage/raft/hold", query: { force: "true" }, token } as const;
    await onCall.until("the release", async () => (await other.request(0, release)).status === 204);
    const remedy = await onCall.paged("rival_cluster");
    remedy.says("stop its nodes");
    await other.kill(0, "SIGTERM");
    await remedy.cleared();
  },
};

export const BACKUP_DRILLS: readonly Drill[] = [failing, sameDisk, restore, byCommand, rival];
