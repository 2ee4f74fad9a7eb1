import { encodeHold, HOLD_KEY, runTransaction } from "@strongroom/storage";
import { beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/index.ts";
import { leaseEngine, OutsideWorld } from "../testing/lease-engine.ts";

const HOLD = "sys/storage/raft/hold";
let outside: OutsideWorld;
let world: MemoryCluster;
let inherited: string;

const grant = async () => (await world.read<{ credential: string }>("db/creds/app")).credential;

async function hold(): Promise<void> {
  const row = encodeHold({ snapshotMs: world.time.wallMs(), restoredMs: world.time.wallMs() });
  const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
  await runTransaction(world.store, (tx) => tx.put(HOLD_KEY, 0, row), wait);
  world.time.advance(1000);
}

async function workUntilIdle(): Promise<void> {
  world.time.advance(20_000);
  await world.runTasks("lease-unpark", "lease-expiry", "scheduler");
}

beforeEach(async () => {
  outside = new OutsideWorld();
  world = await openCluster({ backends: [leaseEngine(outside)], background: true });
  await world.write("sys/mounts/db", { type: "lease-test" });
  await world.write("db/roles/app", { ttl: "10s" });
  await world.write("db/rotations/app", { period: "10s" });
  inherited = await grant();
});

describe("the release of a successor", () => {
  it("revokes and rotates what the hold has kept back", async () => {
    await hold();
    await workUntilIdle();
    expect([outside.asked, outside.rotations]).toEqual([[], []]);
    await world.data("delete", HOLD);
    await workUntilIdle();
    expect([outside.asked, outside.rotations]).toEqual([[inherited], ["app"]]);
    await expect(world.write(`${HOLD}/copy`)).rejects.toThrow("not on hold");
  });
});

describe("a test copy", () => {
  it("revokes its own credentials, and neither revokes nor rotates the original's", async () => {
    await world.write("sys/plan", { shared_backups: true });
    await hold();
    const own = await grant();
    await workUntilIdle();
    await world.write(`${HOLD}/copy`);
    await workUntilIdle();
    expect([[...outside.live], outside.asked, outside.rotations]).toEqual([[inherited], [own], []]);
    expect(await world.data("list", "sys/leases/lookup/db/creds/app/")).toBeUndefined();
    expect(await world.read(HOLD)).toMatchObject({ held: false, test_copy: true });
    expect(await world.read("sys/seal-status")).toMatchObject({ test_copy: true });
    expect(JSON.stringify(await world.read("sys/conditions"))).not.toMatch(/restore_|backup_unscheduled/);
  });

  it.each(["rotation", "root-rotation"])("refuses a client's request for a %s", async (kind) => {
    await hold();
    await world.write(`db/${kind}`);
    await world.write(`${HOLD}/copy`);
    await expect(world.write(`db/${kind}`)).rejects.toThrow("this is a test copy");
    expect(outside.rotations).toEqual([kind]);
  });

  it("never becomes a successor, not even when it is restored", async () => {
    await hold();
    await world.write(`${HOLD}/copy`);
    await expect(world.data("delete", HOLD)).rejects.toThrow("this is a test copy");
    await hold();
    await expect(world.data("delete", HOLD)).rejects.toThrow("this is a test copy");
    await world.write(`${HOLD}/copy`);
    expect(await world.read(HOLD)).toMatchObject({ held: false });
  });
});
