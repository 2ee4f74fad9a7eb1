/** What two members find when they look at the newest backup, and when the leader replaces it. */
import { readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { present } from "@strongroom/runtime";
import { runTransaction, SEAL_RECORD_KEY, type Transaction } from "@strongroom/storage";
import { beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { type BackupScene, backupScene } from "../testing/scenes/backups.ts";

const FOREIGN = "b-20300101T000000.000Z-0123456789abcdef.snap";
let scene: BackupScene;
let world: MemoryCluster;

const list = () => scene.members.list();
const hostAt = (i: number) => world.nodeAt(i).dependencies.backups;
const commit = (body: (tx: Transaction) => void) =>
  runTransaction(world.store, body, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY });
const amend = (change: object) =>
  commit((tx) => {
    const { schedules } = world.node.services;
    const now = present(schedules.get(tx, "daily"), "it exists");
    schedules.put(tx, "daily", { ...now, verified: { ...present(now.verified, "it has run"), ...change } });
  });

function invert(file: string): void {
  writeFileSync(
    file,
    readFileSync(file).map((byte) => ~byte),
  );
}

/** Both members run on one machine, so the second one's answer stands for a folder of its own. */
function unshareFolder(): void {
  scene.members.answers.set("2 backups", async () => {
    const sinceMs = Date.parse(String((await scene.status())["last_success_start"]));
    return { unreadable: [{ name: "daily", detail: "the file is missing", sinceMs }], onDataDisk: [] };
  });
}

/** Damages the newest backup, and waits for its replacement. */
async function replaced(damage: (file: string) => unknown): Promise<void> {
  const before = await scene.newest();
  await damage(before);
  await scene.later(scene.newest).not.toBe(before);
}

beforeEach(async () => {
  scene = await backupScene({ retain: 1 });
  world = scene.members.world;
  await world.write("sys/plan", { shared_backups: true });
  await scene.later(list).toEqual([]);
});

describe("a newest backup that no member can read", () => {
  it.each([rmSync, truncateSync, invert])(
    "is replaced once in an interval, and is then critical (%#)",
    async (damage) => {
      await replaced(damage);
      await scene.later(list).toEqual([]);
      const second = await scene.newest();
      damage(second);
      await scene.later(list).toEqual(["open backup_unreadable daily"]);
      await world.pass(60);
      expect(await scene.newest()).toBe(second);
      expect((await scene.members.report()).conditions).toMatchObject([{ severity: "critical" }]);
      const token = await world.token("monitor", { "sys/conditions": "read" });
      const counted = { count: 1, subjects: [{ name: "", detail: "1 that the token may not read" }] };
      expect((await scene.members.report({ token })).conditions).toMatchObject([counted]);
      await replaced(() => world.write("sys/storage/raft/snapshot-auto/take/daily"));
      await scene.later(list).toEqual([]);
    },
  );

  it("is noticed without a plan too", async () => {
    await world.call("delete", "sys/plan");
    await replaced(rmSync);
    rmSync(await scene.newest());
    await scene.later(list).toEqual(["open backup_unreadable daily"]);
  });

  it("is unknown while a member that may have it is silent", async () => {
    await replaced(rmSync);
    rmSync(await scene.newest());
    scene.members.answers.delete("2 backups");
    await scene.later(list).toEqual(["unknown backup_unreadable"]);
  });

  it("is not hidden by the acceptance of backups that are not shared", async () => {
    await replaced(rmSync);
    unshareFolder();
    await scene.later(list).toEqual(["open backup_shares_disk daily"]);
    await scene.members.accept("backup_shares_disk");
    expect((await scene.members.report()).verdict).toEqual({ answer: "yes" });
    rmSync(await scene.newest());
    await scene.later(list).toEqual(["open backup_unreadable daily"]);
  });
});

describe("backups that would not survive a machine", () => {
  it.each([0, 1])("lie on the data disk of a member, whether it leads or not (%i)", async (i) => {
    using _ = vi.spyOn(hostAt(i), "roomIn").mockResolvedValue(2 ** 30);
    await scene.later(list).toEqual(["open backup_shares_disk daily"]);
    const detail = `on the data disk of node-${i + 1}`;
    expect((await scene.members.report()).conditions).toMatchObject([{ subjects: [{ detail }] }]);
  });

  it("cannot be read by all members, if the plan asks for that", async () => {
    unshareFolder();
    await scene.later(list).toEqual(["open backup_shares_disk daily"]);
    expect(JSON.stringify(await scene.members.report())).toContain("not readable for node-2");
    await world.write("sys/plan", { shared_backups: false });
    expect(await list()).toEqual([]);
  });
});

describe("the newest backup", () => {
  it.each([
    [
      "a new seal",
      () => commit((tx) => tx.put(SEAL_RECORD_KEY, 0, present(tx.get(SEAL_RECORD_KEY), "it exists").value)),
      true,
    ],
    ["the removal of its writer", () => amend({ writerId: 9 }), true],
    ["a restore", () => amend({ file: FOREIGN }), true],
    ["an upgrade, without a condition", () => amend({ writerId: undefined, sealIndex: undefined }), false],
  ])("is replaced after %s", async (_, event, isCondition) => {
    await replaced(async () => {
      await event();
      expect(await list()).toEqual(isCondition ? ["open backup_outdated daily"] : []);
    });
    expect(await list()).toEqual([]);
  });

  it("from before an upgrade stays for one more run, although only one is retained", async () => {
    const file = await scene.newest();
    await replaced(() => amend({ writerId: undefined, sealIndex: undefined }));
    await scene.later(list).toEqual([]);
    expect(scene.files()).toContain(file);
    await replaced(() => amend({ writerId: 9 }));
    await scene.later(async () => scene.files()).toEqual([await scene.newest()]);
  });

  it("from before a restore is outdated, and no member looks for its file", async () => {
    await amend({ file: FOREIGN, url: FOREIGN });
    const watched = async () => {
      await scene.watch();
      return list();
    };
    await expect.poll(watched, { interval: 5 }).toEqual(["open backup_outdated daily"]);
  });

  it("of another writer is replaced each time that the leader cannot read it, and only then", async () => {
    for (let round = 0; round < 2; round++) {
      await amend({ writerId: 2 });
      const before = await scene.newest();
      await scene.later(list).toEqual([]);
      await world.pass(5);
      expect(await scene.newest()).toBe(before);
      await replaced(rmSync);
    }
  });
});
