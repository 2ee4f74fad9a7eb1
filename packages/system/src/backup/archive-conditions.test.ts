/** A schedule with a log window, on a model of the log. Its segments are real files. */
import { readdirSync } from "node:fs";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { BackupStoreError } from "@strongroom/backup";
import { ModelLog } from "@strongroom/backup/testing";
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
  await scene.later(windows).toHaveLength(1);
});

describe("the archived log of a schedule", () => {
  it("is a condition while the store is away, and has no gap afterwards", async () => {
    const fromMs = await timeOf("restorable_from");
    const away = storeAway();
    await scene.members.world.write("sys/policies/acl/new", { policy: 'path "a" { capabilities = ["read"] }' });
    await scene.later(isBehind).toBe(true);
    await scene.later(() => scene.status()).toMatchObject({ archive_error: "the folder is not mounted" });
    expect(await timeOf("restorable_to")).toBeLessThanOrEqual(await timeOf("archive_behind_since"));
    away.mockRestore();
    await scene.later(isBehind).toBe(false);
    expect([await timeOf("restorable_from"), (await scene.status())["archive_gap_from"]]).toEqual([fromMs, ""]);
    expect(await windows()).toHaveLength(1);
  });

  it("records a gap, and ends it with a new backup", async () => {
    const before = await scene.newest();
    log.keptAfter = log.append(5).entries.length;
    await scene.members.world.write("sys/policies/acl/new", { policy: 'path "a" { capabilities = ["read"] }' });
    await scene.later(isBehind).toBe(true);
    expect(await timeOf("restorable_to")).toBe(await timeOf("archive_gap_from"));
    await scene.later(() => scene.newest()).not.toBe(before);
    const endMs = await timeOf("last_success_start");
    expect([await timeOf("restorable_from"), await timeOf("archive_gap_to")]).toEqual([endMs, endMs]);
    await scene.later(windows).toHaveLength(2);
    expect(await isBehind()).toBe(false);
  });

  it("moves its start as the backups leave the window", async () => {
    await configure({ interval: "20s", log_window: "30s" });
    const [first, fromMs] = [segments()[0], await timeOf("restorable_from")];
    await scene.later(() => timeOf("restorable_from")).toBeGreaterThan(fromMs);
    expect(segments()).not.toContain(first);
    expect((await timeOf("restorable_to")) - (await timeOf("restorable_from"))).toBeGreaterThanOrEqual(30_000);
  });

  it("is removed by the next backup once the window is off", async () => {
    await configure({ log_window: 0, interval: "20s" });
    expect(await scene.status()).toMatchObject({ restorable_from: "" });
    await scene.later(async () => segments()).toEqual([]);
  });
});
