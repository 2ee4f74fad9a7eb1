/** The drills of an archived log. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, globSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import type { Drill } from "./drill.ts";
import { ONE_NODE, THREE_NODES } from "./plans.ts";

const AUTO = "sys/storage/raft/snapshot-auto";

const behind: Drill = {
  name: "the folder of the archived log is gone between two backups",
  kinds: ["archive_behind"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const [folder, away] = [join(site.directory, "archived"), join(site.directory, "unmounted")];
    await site.write(`${AUTO}/config/log`, {
      interval: "1h",
      log_window: "24h",
      storage_type: "local",
      path_prefix: folder,
    });
    await onCall.until("the first segment", async () => {
      const { json } = await site.cluster.request(0, { method: "GET", path: `${AUTO}/backups/log` });
      return ((json?.data?.["windows"] ?? []) as unknown[]).length > 0;
    });
    const segments = join(folder, readdirSync(folder).find((name) => name.startsWith("log-")) ?? "");
    renameSync(segments, away);
    writeFileSync(segments, "");
    await site.write("secret/data/unarchived", { data: { password: "new" } });
    const remedy = await onCall.paged("archive_behind");
    assert.match(await remedy.run("read"), /archive_error +cannot .*(?:ENOTDIR|EEXIST)/);
    remedy.says("Repair the store");
    rmSync(segments);
    renameSync(away, segments);
    await remedy.cleared();
    await site.cluster.request(0, { method: "DELETE", path: `${AUTO}/config/log` });
  },
};

const diverged: Drill = {
  name: "the disk of a single node is set back",
  kinds: ["timeline_diverged"],
  // The clock cannot go back afterwards, so no other drill shares the site.
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    const { cluster } = site;
    const [folder, image] = [join(site.directory, "archived"), join(site.directory, "image")];
    const schedule = { interval: "1h", log_window: "24h", storage_type: "local", path_prefix: folder };
    await site.write(`${AUTO}/config/log`, schedule);
    await site.shell(0, "strongroom operator raft snapshot take log");
    await cluster.kill(0);
    const data = site.dataPath(0);
    cpSync(data, image, { recursive: true });
    await site.start(0);
    await site.write("secret/data/forgotten", { data: { password: "new" } });
    await site.shell(0, "strongroom operator raft snapshot load -auto-snapshot-name=log -until=0s");
    await cluster.kill(0);
    rmSync(data, { recursive: true });
    cpSync(image, data, { recursive: true });
    await site.start(0);
    const remedy = await onCall.paged("timeline_diverged");
    remedy.says("-timeline=");
    remedy.says("ends after a day");
    (await site.restartWithClock(0)).setClockOffset(25 * 3_600_000);
    await remedy.cleared();
  },
};

const notCopied: Drill = {
  name: "a member returns, and the folder for its copies is gone",
  kinds: ["backup_copy_failing"],
  plan: THREE_NODES,
  async run(site, onCall) {
    const { cluster } = site;
    const [folder, away] = [join(site.directory, "copied"), join(site.directory, "unmounted")];
    await site.write(`${AUTO}/config/copied`, { interval: "1h", storage_type: "local", path_prefix: folder });
    await site.shell(0, "strongroom operator raft snapshot take copied");
    await cluster.kill(2);
    renameSync(folder, away);
    writeFileSync(folder, "");
    await site.start(2);
    const remedy = await onCall.paged("backup_copy_failing");
    remedy.says("Repair the folder");
    rmSync(folder);
    renameSync(away, folder);
    await remedy.cleared();
    await cluster.request(0, { method: "DELETE", path: `${AUTO}/config/copied` });
  },
};

const recordsBehind: Drill = {
  name: "the folder of the archived audit records is gone",
  kinds: ["audit_archive_behind"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const [folder, away] = [join(site.directory, "recorded"), join(site.directory, "unmounted")];
    const schedule = { interval: "1h", log_window: "24h", storage_type: "local", path_prefix: folder };
    await site.write(`${AUTO}/config/records`, schedule);
    const marks = (): string[] => globSync("audit-*/*.mark", { cwd: folder });
    await onCall.until("the first mark", async () => marks().length > 0);
    const marksFolder = join(folder, dirname(marks()[0] ?? ""));
    renameSync(marksFolder, away);
    writeFileSync(marksFolder, "");
    await site.write("secret/data/recorded", { data: { password: "new" } });
    const remedy = await onCall.paged("audit_archive_behind");
    remedy.says("Repair the store");
    rmSync(marksFolder);
    renameSync(away, marksFolder);
    await remedy.cleared();
    await site.cluster.request(0, { method: "DELETE", path: `${AUTO}/config/records` });
  },
};

const inNamespace: Drill = {
  name: "a pod keeps its backups on a volume",
  kinds: ["backup_in_namespace"],
  // The node stays a pod, so no other drill shares the site.
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    // A local cluster passes none of the product's variables on to its nodes.
    const preload = join(site.directory, "pod.cjs");
    writeFileSync(preload, 'process.env.STRONGROOM_POD_NAMESPACE = "secrets";');
    const pod = { NODE_OPTIONS: `--require=${preload}` };
    await site.restartWith(0, pod);
    const folder = join(site.directory, "volume");
    await site.write(`${AUTO}/config/main`, { interval: "1h", storage_type: "local", path_prefix: folder });
    const remedy = await onCall.paged("backup_in_namespace");
    remedy.says("server.backups.bucket");
    // The chart renders this block. Other conditions say whether its store works.
    const store = createServer((_request, response) => response.writeHead(503).end()).listen(0, "127.0.0.1");
    site.onClose(() => void store.close());
    await once(store, "listening");
    const backups = {
      aws_s3_bucket: "backups",
      aws_s3_endpoint: `http://127.0.0.1:${(store.address() as AddressInfo).port}`,
      aws_s3_force_path_style: true,
      aws_access_key_id: "drill",
      aws_secret_access_key: "drill",
    };
    site.configure(0, {}, { backups });
    await site.restartWith(0, pod);
    await remedy.cleared();
  },
};

const damaged: Drill = {
  name: "a segment is lost, and later the leader cannot drill",
  kinds: ["archive_damaged", "backup_undrilled"],
  // The clock cannot go back afterwards, so no other drill shares the site.
  plan: { ...ONE_NODE },
  async run(site, onCall) {
    const control = await site.restartWithClock(0);
    const [folder, copy] = [join(site.directory, "rotting"), join(site.directory, "sound")];
    await site.write(`${AUTO}/config/rot`, {
      interval: "720h",
      log_window: "720h",
      storage_type: "local",
      path_prefix: folder,
    });
    await onCall.until("the first drill", async () => {
      const { json } = await site.cluster.request(0, { method: "GET", path: `${AUTO}/status/rot` });
      return Boolean(json?.data?.["last_drill_passed"]);
    });
    const segments = join(folder, readdirSync(folder).find((name) => name.startsWith("log-")) ?? "");
    const segment = join(segments, readdirSync(segments).sort().at(-1) ?? "");
    renameSync(segment, copy);
    const lost = await onCall.paged("archive_damaged");
    assert.match(await lost.run("read"), /archive_damage +no usable segment/);
    lost.says("Put the file back");
    renameSync(copy, segment);
    await lost.cleared();

    // A file in place of the leader's tables leaves the drill no room.
    const tables = join(site.dataPath(0), "loaded");
    rmSync(tables, { recursive: true, force: true });
    writeFileSync(tables, "");
    control.setClockOffset(3 * 86_400_000);
    const undrilled = await onCall.paged("backup_undrilled");
    rmSync(tables);
    await undrilled.run("operator raft snapshot take");
    await undrilled.cleared();
  },
};

const undeletable: Drill = {
  name: "the old segments cannot be removed",
  kinds: ["backup_removal_failing"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const [folder, path] = [join(site.directory, "locked"), `${AUTO}/config/locked`];
    await site.write(path, { interval: "1h", log_window: "1h", storage_type: "local", path_prefix: folder });
    const logOf = () => readdirSync(folder).find((name) => name.startsWith("log-"));
    await onCall.until("the first segment", async () => logOf() !== undefined);
    await site.write(path, { log_window: 0 });
    const segments = join(folder, logOf() ?? "");
    renameSync(segments, `${segments}.away`);
    writeFileSync(segments, "");
    await site.write(`${AUTO}/take/locked`, {});
    const remedy = await onCall.paged("backup_removal_failing");
    remedy.says("Let the nodes delete files");
    rmSync(segments);
    renameSync(`${segments}.away`, segments);
    await remedy.run("operator raft snapshot take");
    await remedy.cleared();
    await site.cluster.request(0, { method: "DELETE", path });
  },
};

export const ARCHIVE_DRILLS: readonly Drill[] = [
  behind,
  diverged,
  notCopied,
  inNamespace,
  recordsBehind,
  damaged,
  undeletable,
];
