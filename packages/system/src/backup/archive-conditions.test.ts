/** A schedule with a log window, on a model of the log. Its segments are real files. */
import { readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { BackupStoreError, FolderStore } from "@strongroom/backup";
import { ModelLog } from "@strongroom/backup/testing";
import { readLocally } from "@strongroom/core/common";
import { toHex, toUuid, utf8 } from "@strongroom/runtime";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type BackupScene, backupScene } from "../testing/scenes/backups.ts";

const ROOT = "sys/storage/raft/snapshot-auto";
let scene: BackupScene;
let log: ModelLog;

const host = () => scene.members.world.leader.dependencies.backups;
const configure = (settings: object) => scene.members.world.write(`${ROOT}/config/daily`, { ...settings });
const segments = () => scene.files().flatMap((path) => (path.includes("/log-") ? readdirSync(path) : []));
const windows = async () => (await scene.members.world.read(`${ROOT}/backups/daily`))["windows"];
const timeOf = async (field: string) => Date.parse(String((await scene.status())[field]));
const kinds = async () => (await scene.members.list()).join();
const isBehind = async () => JSON.stringify(await scene.members.list()).includes("archive_behind");

function storeAway() {
  return vi.spyOn(host(), "checkPath").mockImplementation(() => {
    throw new BackupStoreError("the folder is not mounted");
  });
}

beforeEach(async () => {
  scene = await backupScene({ retain: 1 });
  const { store } = scene.members.world;
  log = new ModelLog(() => Math.floor(store.logTimeMs())).append();
  store.onInvalidation(() => void log.append());
  Object.assign(host(), { log: Object.assign(log, { keepAfter: async () => {} }) });
  // A backup holds only the index of the model's log.
  const { cluster, barrier } = scene.members.world.leader.dependencies;
  vi.spyOn(cluster, "snapshot").mockImplementation(async () => Readable.from([utf8(`${log.entries.length}`)]));
  host().reader.peek = async (backup) => ({
    position: log.at(Number(await text(backup)) || 0),
    clusterId: toUuid(barrier.clusterId),
    barrierId: toHex(barrier.barrierId),
    timeline: undefined,
  });
  await configure({ log_window: "1h" });
  await scene.later(() => timeOf("restorable_from")).toBeGreaterThan(0);
});

describe("the archived log of a schedule", () => {
  it("is a condition while the store is away, and has no gap afterwards", async () => {
    const fromMs = await timeOf("restorable_from");
    const away = storeAway();
    await scene.members.world.write("sys/policies/acl/new", { policy: 'path "a" { capabilities = ["read"] }' });
    await scene.later(isBehind).toBe(true);
    await scene.later(async () => (await scene.status())["archive_error"]).toMatch(/is not mounted/);
    expect(await timeOf("restorable_to")).toBeLessThanOrEqual(await timeOf("archive_behind_since"));
    away.mockRestore();
    await scene.later(isBehind).toBe(false);
    expect([await timeOf("restorable_from"), (await scene.status())["archive_gap_from"]]).toEqual([fromMs, ""]);
    expect(await windows()).toHaveLength(1);
  });

  it("records a gap, and ends it with a new backup", async () => {
    const [before, fromMs] = [await scene.newest(), await timeOf("restorable_from")];
    await scene.later(() => timeOf("restorable_to")).toBeGreaterThan(fromMs);
    log.keptAfter = log.append(5).entries.length;
    await scene.members.world.write("sys/policies/acl/new", { policy: 'path "a" { capabilities = ["read"] }' });
    await scene.later(isBehind).toBe(true);
    await scene.later(() => timeOf("archive_gap_from")).toBeGreaterThan(fromMs);
    await scene.later(() => scene.newest()).not.toBe(before);
    const endMs = await timeOf("last_success_start");
    expect(await timeOf("archive_gap_to")).toBe(endMs);
    await scene.later(() => timeOf("restorable_from")).toBeGreaterThanOrEqual(endMs);
    expect(await scene.status()).toMatchObject({ restorable_earlier: [{}], archive_damage: "" });
    expect(await isBehind()).toBe(false);
  });

  it("shows a lost segment as a gap and a condition, and takes a backup", async () => {
    const [before, count] = [await scene.newest(), segments().length];
    await scene.members.world.write("sys/policies/acl/new", { policy: 'path "a" { capabilities = ["read"] }' });
    const writtenMs = scene.members.world.store.logTimeMs();
    await scene.later(() => timeOf("restorable_to")).toBeGreaterThan(writtenMs + 60_000);
    const path = join(scene.files().find((each) => each.includes("/log-")) ?? "", segments().sort()[count] ?? "");
    renameSync(path, `${path}.away`);
    await scene.later(kinds).toContain("open archive_damaged daily");
    await scene.later(scene.newest).not.toBe(before);
    await scene.later(() => timeOf("restorable_from")).toBeGreaterThan(writtenMs);
    expect(await scene.status()).toMatchObject({ archive_damage: expect.stringContaining("no usable segment") });
    renameSync(`${path}.away`, path);
    await scene.later(kinds).not.toContain("archive_damaged");
    expect(await timeOf("restorable_from")).toBeLessThan(writtenMs);
  });

  it("is read back without a write to its row", async () => {
    const { store, leader } = scene.members.world;
    const checkpoint = () => readLocally(store, (tx) => leader.services.schedules.get(tx, "daily")?.archive?.readBack);
    await scene.later(async () => checkpoint()?.spanMs).toBeGreaterThan(0);
    const [before, toMs] = [checkpoint(), await timeOf("restorable_to")];
    await scene.later(() => timeOf("restorable_to")).toBeGreaterThan(toMs + 180_000);
    expect(checkpoint()).toEqual(before);
  });

  it("is drilled from its first backup every day, and is a condition while that fails", async () => {
    const first = await scene.newest();
    await scene.members.world.write(`${ROOT}/take/daily`);
    await scene.later(scene.newest).not.toBe(first);
    using drill = vi.spyOn(host(), "drill");
    await scene.later(() => timeOf("last_drill_passed")).toBeGreaterThan(0);
    const backups = drill.mock.calls.map(([{ moment }]) => join(scene.folder, moment.backup));
    expect(backups).toEqual([first, await scene.newest()]);

    const passedMs = await timeOf("last_drill_passed");
    drill.mockRejectedValue(new Error("a row is wrong"));
    await scene.members.world.pass(86_400);
    await scene.later(kinds).toContain("open backup_undrilled daily");
    expect([await timeOf("last_drill_passed"), (await scene.status())["last_drill_error"]]).toEqual([
      passedMs,
      "a row is wrong",
    ]);
    drill.mockResolvedValue();
    await scene.members.world.write(`${ROOT}/take/daily`);
    await scene.later(kinds).not.toContain("backup_undrilled");
  });

  it("delays no backup while old segments are removed, and is a condition if that is refused", async () => {
    const answer = Promise.withResolvers<void>();
    const remove = Reflect.get(FolderStore.prototype, "remove");
    using removal = vi.spyOn(FolderStore.prototype, "remove").mockImplementation(function (
      this: FolderStore,
      name,
      signal,
    ) {
      return name.endsWith(".seg") ? answer.promise : remove.call(this, name, signal);
    });
    await configure({ interval: "20s", log_window: "30s" });
    await scene.later(async () => removal.mock.calls.map(([name]) => name).join()).toContain(".seg");
    await scene.later(scene.newest).not.toBe(await scene.newest());
    answer.reject(new BackupStoreError("AccessDenied"));
    await scene.later(kinds).toContain("open backup_removal_failing daily");
    removal.mockRestore();
    await scene.later(kinds).not.toContain("backup_removal_failing");
  });

  it("moves its start as the backups leave the window", async () => {
    await configure({ interval: "20s", log_window: "30s" });
    const [first, fromMs] = [segments()[0], await timeOf("restorable_from")];
    await scene.later(() => timeOf("restorable_from")).toBeGreaterThan(fromMs);
    await scene.later(async () => segments()).not.toContain(first);
    expect((await timeOf("restorable_to")) - (await timeOf("restorable_from"))).toBeGreaterThanOrEqual(30_000);
  });

  it("is removed by the next backups once the window is off", async () => {
    await configure({ log_window: 0, interval: "20s" });
    expect(await scene.status()).toMatchObject({ restorable_from: "" });
    await scene.later(async () => segments()).toEqual([]);
  });
});
