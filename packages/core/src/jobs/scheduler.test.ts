import { metricsText } from "@strongroom/runtime";
import type { MemoryCluster } from "@strongroom/system/testing";
import { emptyTrash, forgetJobIndex, SealedNamespace, sweepTenants, type TestNode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { LeaderStore } from "../background/leader-store.ts";
import { FAILING_JOBS } from "./job-keys.ts";

let seals: SealedNamespace;
let world: MemoryCluster;

beforeEach(async () => {
  seals = await SealedNamespace.open();
  ({ world } = seals);
  await world.write("sys/mounts/db", { type: "lease-test" });
});

/** Does not wait for the scheduler, whose pass lasts as long as a job hangs. */
async function pass(seconds: number, leader: TestNode = world.node): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    world.time.advance(1000);
    await leader.core.background.run("job-keeper");
    let isOver = false;
    void leader.core.background.run("scheduler").then(() => (isOver = true));
    for (let turn = 0; turn < 100; turn++) if (!isOver) await new Promise((resolve) => void setImmediate(resolve));
  }
}

const runsOf = (name: string): number => world.outside.rotations.filter((each) => each === name).length;

async function metric(name: string): Promise<number> {
  const text = metricsText(await world.node.dependencies.allMetrics());
  return Number(new RegExp(`^${name} (\\d+)`, "m").exec(text)?.[1]);
}

const jobRows = async (): Promise<number> =>
  (await world.store.rows()).filter(({ key }) => key[0] === 0x40 && (key[1] ?? 0) >> 4 === 1).length;

describe("a job", () => {
  it("runs at the time of its row, follows a change of it, and ends with it", async () => {
    const rows = await jobRows();
    await world.write("db/rotations/r", { period: 5 });
    await pass(4);
    expect(runsOf("r")).toBe(0);
    await pass(11);
    expect(runsOf("r")).toBe(3);
    await world.write("db/rotations/r", { period: 20 });
    await pass(20);
    expect([runsOf("r"), await jobRows()]).toEqual([4, rows + 2]);
    await world.data("delete", "db/rotations/r");
    expect(await jobRows()).toBe(rows);
    await pass(20);
    expect(runsOf("r")).toBe(4);
  });

  it("that fails moves back with a growing, capped pause, is counted, and is never dropped", async () => {
    const startMs = world.store.logTimeMs();
    const seconds: number[] = [];
    world.outside.rotate = () => {
      seconds.push((world.store.logTimeMs() - startMs) / 1000);
      return Promise.reject(new Error("the database is down"));
    };
    await world.write("db/rotations/r", { period: 5 });
    await pass(270);
    expect(seconds).toEqual([5, 10, 20, 40, 80, 140, 200, 260]);
    expect([await metric("strongroom_jobs_overdue"), await metric("strongroom_job_failures")]).toEqual([1, 8]);
    world.outside.rotate = () => Promise.resolve();
    await pass(70);
    expect([runsOf("r"), await metric("strongroom_jobs_overdue")]).toEqual([13, 0]);
  });

  it("keeps its period while others of its connection and a whole other connection hang", async () => {
    const hold = Promise.withResolvers<void>();
    world.outside.rotate = (name) => (name.startsWith("hangs") ? hold.promise : Promise.resolve());
    for (let i = 0; i < 23; i++) await world.write(`a/db/rotations/hangs-${i}`, { lane: i < 3 ? "one" : "two" });
    await world.write("a/db/rotations/same", { lane: "one" });
    await world.write("db/rotations/other", {});
    await pass(80);
    expect(Math.min(runsOf("same"), runsOf("other"))).toBeGreaterThanOrEqual(13);
    expect(world.outside.rotations.filter((name) => name.startsWith("hangs"))).toHaveLength(3 + 4);
    expect(await metric("strongroom_jobs_overdue")).toBe(23);
    hold.resolve();
  });

  it("that never ends is abandoned and runs again", async () => {
    world.outside.rotate = () => (runsOf("r") === 1 ? new Promise(() => {}) : Promise.resolve());
    await world.write("db/rotations/r", {});
    await pass(132);
    expect([runsOf("r"), await metric("strongroom_job_failures")]).toEqual([2, 1]);
  });

  it("with a longer limit, such as a backup, is overdue only after that limit", async () => {
    world.outside.rotationLimitMs = 100_000;
    world.outside.rotate = () => new Promise(() => {});
    await world.write("db/rotations/r", {});
    await pass(100);
    expect([runsOf("r"), await metric("strongroom_jobs_overdue")]).toEqual([1, 0]);
    await pass(80);
    expect(await metric("strongroom_jobs_overdue")).toBe(1);
  });

  it("waits while its namespace is sealed, and goes on after the unseal", async () => {
    await world.write("a/db/rotations/r", {});
    await seals.seal();
    await pass(30);
    expect([runsOf("r"), await metric("strongroom_job_failures")]).toEqual([0, 0]);
    expect(await metric("strongroom_jobs_parked")).toBe(1);
    await seals.unseal();
    await pass(2);
    expect(runsOf("r")).toBe(1);
  });

  it("goes on after its mount has moved, and is repeated by the next leader if it was interrupted", async () => {
    await world.write("db/rotations/r", { period: 10 });
    await world.write("sys/remount", { from: "db", to: "moved" });
    world.outside.rotate = async () => world.store.setLeadership({ leader: true, raftTerm: 2 });
    await pass(10);
    await pass(1, world.other);
    expect(runsOf("r")).toBe(2);
    await pass(9, world.other);
    expect(runsOf("r")).toBe(2);
  });

  it("ends with its mount or namespace, and leaves no row", async () => {
    const rows = await jobRows();
    for (const prefix of ["", "a/"]) await world.write(`${prefix}db/rotations/r`, { period: "1000h" });
    await world.write("db/rotations/soon", {});
    await world.data("delete", "sys/mounts/db");
    await world.data("delete", "sys/namespaces/a");
    await pass(6);
    await sweepTenants(world.node);
    await emptyTrash(world.node);
    expect([world.outside.rotations, await jobRows()]).toEqual([[], rows]);
  });
});

describe("a job whose runs end with their leaders", () => {
  const seconds: number[] = [];
  const endLeader = () => world.store.setLeadership({ leader: true, raftTerm: world.store.raftTerm() + 1 });

  async function start(): Promise<void> {
    const startMs = world.store.logTimeMs();
    seconds.length = 0;
    world.outside.rotate = async (name) => {
      if (name !== "r") return;
      seconds.push((world.store.logTimeMs() - startMs) / 1000);
      endLeader();
    };
    await world.write("db/rotations/r", { period: 5 });
  }

  it("gets a growing pause after the second, is counted, and is never dropped", async () => {
    await start();
    await pass(225);
    expect(seconds).toEqual([5, 6, 37, 98, 219]);
    await pass(15);
    expect([await metric("strongroom_jobs_interrupted"), await metric("strongroom_jobs_overdue")]).toEqual([1, 1]);
    world.outside.rotate = () => Promise.resolve();
    await pass(240);
    expect(runsOf("r")).toBeGreaterThan(6);
    expect([await metric("strongroom_jobs_interrupted"), await metric("strongroom_jobs_overdue")]).toEqual([0, 0]);
  });

  it("keeps its pause when its row changes, delays no other job, and leaves no row", async () => {
    const rows = await jobRows();
    await start();
    await pass(8);
    await world.write("db/rotations/r", { period: 1 });
    await world.write("db/rotations/other", { period: 5 });
    await pass(20);
    expect([runsOf("r"), runsOf("other")]).toEqual([2, 4]);
    for (const name of ["r", "other"]) await world.data("delete", `db/rotations/${name}`);
    expect(await jobRows()).toBe(rows);
  });

  it("has no pause after single failovers with a finished run between them", async () => {
    await start();
    world.outside.rotate = async () => (runsOf("r") % 2 === 1 ? endLeader() : undefined);
    await pass(29);
    expect(runsOf("r")).toBeGreaterThanOrEqual(9);
  });
});

describe("the rows from before the index of jobs", () => {
  it("get their jobs in commands of limited size, also in a namespace that is sealed at the time", async () => {
    for (let i = 0; i < 600; i++) await world.write(`db/rotations/r${i}`, { period: 30 });
    await world.write("a/db/rotations/sealed", { period: 30 });
    await seals.seal();
    await forgetJobIndex(world.node);
    const commit = world.store.commit.bind(world.store);
    let largest = 0;
    world.store.commit = (draft, options) => {
      largest = Math.max(largest, draft.mutations.length);
      // The leader changes twice meanwhile.
      if (draft.mutations.length > 100 && world.store.raftTerm() < 3) {
        world.store.setLeadership({ leader: true, raftTerm: world.store.raftTerm() + 1 });
      }
      return commit(draft, options);
    };
    for (let i = 0; i < 30; i++) {
      world.time.advance(1000);
      await world.runTasks("migrations", "scheduler");
    }
    expect([world.outside.rotations.length, new Set(world.outside.rotations).size]).toEqual([600, 600]);
    expect(largest).toBeLessThan(600);
    await seals.unseal();
    await pass(3);
    expect(runsOf("sealed")).toBe(1);
  });

  it("do not delay the job of a row that is written before their migration", async () => {
    await forgetJobIndex(world.node);
    await world.write("db/rotations/r", {});
    await pass(5);
    expect(runsOf("r")).toBe(1);
  });
});

describe("the index of jobs", () => {
  it("does not show the names of a sealable namespace to the cluster's keyring", async () => {
    await world.write("a/db/rotations/tenants-role", {});
    const { barrier } = world.node;
    const jobs = (await world.store.rows()).filter(({ key }) => key[0] === 0x40 && key[1] === 0x11);
    const texts = jobs.map(({ key, row }) => Buffer.from(barrier.openValue(key, "job", row)).toString());
    expect(texts).toHaveLength(1);
    const { path } = JSON.parse(texts[0] ?? "") as { path: { term: number; value: string } };
    const sealed = { term: path.term, value: Buffer.from(path.value, "hex") };
    expect(() => barrier.openValue(jobs[0]?.key.subarray(2) ?? new Uint8Array(0), "job-path", sealed)).toThrow();
  });
});

describe("the keeper of jobs", () => {
  it("counts their rows only every ten seconds", async () => {
    const count = vi.spyOn(LeaderStore.prototype, "countLocal");
    onTestFinished(() => count.mockRestore());
    await pass(20);
    expect(count.mock.calls.filter(([range]) => range === FAILING_JOBS)).toHaveLength(2);
  });
});
