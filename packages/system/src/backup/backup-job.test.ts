/** A run of a schedule that keeps one backup, so that each success removes the file before it. */
import { appendFileSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { CLOCK_LEAD_KEY, decodeClockLead, runTransaction } from "@strongroom/storage";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { type BackupScene, backupScene } from "../testing/scenes/backups.ts";

const CONFIG = "sys/storage/raft/snapshot-auto/config/daily";
const TAKE = "sys/storage/raft/snapshot-auto/take";
let scene: BackupScene;
let first: string;

const take = () => scene.members.world.write(`${TAKE}/daily`);
const verification = () => vi.spyOn(scene.members.world.leader.dependencies.backups, "verify");
const lastError = async () => (await scene.status())["last_snapshot_error"];

beforeEach(async () => {
  scene = await backupScene({ retain: 1 });
  first = await scene.newest();
});

describe("a scheduled backup", () => {
  it("is removed only after a newer one is verified", async () => {
    using verify = verification();
    verify.mockRejectedValue(new Error("the signature is wrong"));
    await take();
    await scene.later(scene.status).toSatisfy((status) => Number(status["consecutive_errors"]) >= 2);
    expect(await lastError()).toContain("could not be verified: the signature is wrong");
    expect([scene.files()[0], await scene.newest()]).toEqual([first, first]);

    let duringVerification: string[] = [];
    verify.mockImplementation(async (file) => {
      await buffer(file);
      duringVerification = scene.files();
      return { clusterId: "", index: 0, logTimeMs: 0 };
    });
    await scene.later(scene.newest).not.toBe(first);
    const second = await scene.newest();
    expect(duringVerification).toEqual([first, second]);
    await scene.later(async () => scene.files()).toEqual([second]);
  });

  it("fails if the store returns another file than was written, also one that is a valid snapshot", async () => {
    using verify = verification();
    verify.mockImplementation(async (file) => {
      appendFileSync(scene.files().at(-1) ?? "", "other");
      return { clusterId: "", index: (await buffer(file)).length, logTimeMs: 0 };
    });
    await take();
    await scene.later(lastError).toContain("the store returns another file");
    expect([scene.files()[0], await scene.newest()]).toEqual([first, first]);
  });

  it("says how far the log time was ahead of the clocks, and no longer once they have caught up", async () => {
    const { store } = scene.members.world.leader.dependencies;
    const leadOfNext = async () => {
      const before = await scene.newest();
      await take();
      await scene.later(scene.newest).not.toBe(before);
      const wait = { mode: "read", deadlineMs: Number.POSITIVE_INFINITY } as const;
      return (await runTransaction(store, (tx) => decodeClockLead(tx.get(CLOCK_LEAD_KEY)?.value), wait)).result;
    };
    using present = vi.spyOn(store, "presentMs").mockImplementation(() => store.logTimeMs() - 600_000);
    expect(await leadOfNext()).toBe(600_000);
    present.mockRestore();
    expect(await leadOfNext()).toBe(0);
  });

  it("has the same age and due time on both members, also after they restart", async () => {
    const { world } = scene.members;
    const before = await scene.status();
    world.time.advance(3_600_000);
    const expected = { ...before, age_seconds: Number(before["age_seconds"]) + 3600 };
    expect(before).toHaveProperty("next_snapshot_start");
    for (const node of world.nodes) {
      for (const core of [node.core, node.openCore()]) {
        expect(await world.read("sys/storage/raft/snapshot-auto/status/daily", { core })).toEqual(expected);
      }
    }
  });
});

describe("a write of a schedule", () => {
  const configure = (settings: object) => scene.members.world.write(CONFIG, { ...settings });

  it("is refused with the reason of a store that fails its trial, and changes nothing", async () => {
    await expect(configure({ path_prefix: `${first}/below` })).rejects.toThrow(/failed its trial: .*ENOTDIR/);
    expect(await scene.members.world.read(CONFIG)).toMatchObject({ path_prefix: scene.folder });
  });

  it("needs no store if it names the same one", async () => {
    using trial = vi.spyOn(scene.members.world.leader.dependencies.backups, "tryStore");
    await configure({ interval: "2h", storage_type: "local", path_prefix: scene.folder, local_max_space: 1e9 });
    expect(trial).not.toHaveBeenCalled();
  });

  it("ends a run that hangs in the former store", async () => {
    using room = vi.spyOn(scene.members.world.leader.dependencies.backups, "roomIn");
    const answer = Promise.withResolvers<number>();
    onTestFinished(() => answer.resolve(0));
    room.mockImplementation((folder) => (folder === scene.folder ? answer.promise : Promise.resolve(1e9)));
    await take();
    const run = scene.members.world.pass(5);
    await expect.poll(() => scene.files().join()).toContain(".part");
    await configure({ path_prefix: `${scene.folder}/new` });
    await scene.members.world.tick(1);
    await run;
    await scene.later(scene.newest).toContain("/new/");
    expect(await scene.status()).toMatchObject({ consecutive_errors: 0 });
  });
});

describe("the request for a backup", () => {
  it("needs sudo and a schedule", async () => {
    const { world } = scene.members;
    const token = await world.token("writer", { "sys/*": "update" });
    expect(await world.code("update", `${TAKE}/daily`, { token })).toMatch(/^permission_denied/);
    await expect(world.write(`${TAKE}/weekly`)).rejects.toThrow("unknown backup schedule: weekly");
  });
});
