import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { toIndex } from "@strongroom/raft";
import {
  LevelTable,
  localRow,
  prefixRange,
  readSnapshot,
  type SnapshotReader,
  TableOpenError,
  UNPACED,
  UnavailableError,
} from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { encodeReplicaState, initialReplicaState } from "../state/replica-state.ts";
import { SnapshotShelf } from "./snapshot-shelf.ts";

function apply(table: MemoryTable, index: number): void {
  const value = encodeReplicaState({ ...initialReplicaState(), appliedIndex: toIndex(index) });
  table.writeSync([{ type: "put", key: REPLICA_STATE_KEY, value }]);
}

function shelfAt(index: number): { readonly table: MemoryTable; readonly shelf: SnapshotShelf } {
  const table = new MemoryTable();
  apply(table, index);
  return { table, shelf: new SnapshotShelf(table) };
}

function indexOf(snapshot: SnapshotReader): number {
  snapshot.release();
  return snapshot.appliedIndex;
}

describe("SnapshotShelf", () => {
  it("shows no state whose invalidations have not arrived", () => {
    const { table, shelf } = shelfAt(5);
    apply(table, 6);
    expect(indexOf(shelf.take())).toBe(5);
    shelf.deliver(6);
    expect(indexOf(shelf.take())).toBe(6);
  });

  it("lets a transaction's pacer time each read of a range from the disk", async () => {
    const directory = await mkdtemp(join(tmpdir(), "strongroom-shelf-"));
    const shelf = new SnapshotShelf(await LevelTable.open(directory));
    onTestFinished(() => shelf.close().then(() => rm(directory, { recursive: true })));
    let reads = 0;
    const waitFor = <T>(io: Promise<T>): Promise<T> => io.finally(() => reads++);
    const range = prefixRange(Uint8Array.of(0x20));
    const snapshot = shelf.take();
    await readSnapshot(snapshot, (tx) => tx.iterate(range).next(1), { ...UNPACED, waitFor });
    snapshot.release();
    expect(reads).toBe(1);
  });

  it("serves the previous snapshot while the table is ahead of the invalidations", () => {
    const { table, shelf } = shelfAt(5);
    apply(table, 6);
    apply(table, 7);
    shelf.deliver(6);
    expect(indexOf(shelf.take())).toBe(5);
    shelf.deliver(7);
    expect(indexOf(shelf.take())).toBe(7);
  });

  it("wakes readers that wait for an index once a usable snapshot contains it", () => {
    const { table, shelf } = shelfAt(5);
    const seen: number[] = [];
    shelf.whenAt(5, (snapshot) => seen.push(indexOf(snapshot)));
    shelf.whenAt(7, (snapshot) => seen.push(indexOf(snapshot)));
    const cancel = shelf.whenAt(6, () => seen.push(-1));
    cancel();
    expect(seen).toEqual([5]);
    apply(table, 8);
    shelf.deliver(7);
    expect(seen).toEqual([5]);
    shelf.deliver(8);
    expect(seen).toEqual([5, 8]);
  });

  it("changes to another table, and closes the old one after its last reader", async () => {
    const { table, shelf } = shelfAt(5);
    const held = shelf.take();
    const other = new MemoryTable();
    apply(other, 40);
    let closed = false;
    const drained = shelf.exchange(other).then(() => {
      closed = true;
    });
    expect(indexOf(shelf.take())).toBe(40);
    await Promise.resolve();
    expect(closed).toBe(false);
    expect(held.get(REPLICA_STATE_KEY.slice(0, 1))).toBeUndefined();
    held.release();
    await drained;
    expect(() => table.snapshot()).toThrow();
    await shelf.close();
  });

  it("closes the old table after its last image too, and at once if an image could not be created", async () => {
    const { table, shelf } = shelfAt(5);
    const image = await shelf.image();
    const other = new MemoryTable();
    apply(other, 40);
    let closed = false;
    const drained = shelf.exchange(other).then(() => {
      closed = true;
    });
    await Promise.resolve();
    expect([closed, (await image.get(REPLICA_STATE_KEY)) === undefined]).toEqual([false, false]);
    await image.close();
    await drained;
    expect(() => table.snapshot()).toThrow();
    other.image = () => Promise.reject(new TableOpenError("ENOSPC: no space left on device"));
    await expect(shelf.image()).rejects.toThrow(TableOpenError);
    await shelf.close();
  });

  it("closes its table after reads that failed", async () => {
    const { table, shelf } = shelfAt(5);
    const unreadable = Uint8Array.of(1);
    table.writeSync([{ type: "put", key: unreadable, value: Uint8Array.of(0xff) }]);
    apply(table, 6);
    shelf.deliver(6);
    expect(() => localRow({ localSnapshot: () => shelf.take() }, unreadable)).toThrow();
    table.writeSync([{ type: "put", key: REPLICA_STATE_KEY, value: Uint8Array.of(0xff) }]);
    shelf.deliver(7);
    expect(() => shelf.take()).toThrow();
    await shelf.close();
    expect(() => table.snapshot()).toThrow();
  });

  it("keeps its table if the next one is unreadable, and can still be closed", async () => {
    const { table, shelf } = shelfAt(5);
    const damaged = new MemoryTable();
    damaged.writeSync([{ type: "put", key: REPLICA_STATE_KEY, value: Uint8Array.of(0xff) }]);
    expect(() => shelf.exchange(damaged)).toThrow();
    expect(indexOf(shelf.take())).toBe(5);
    await shelf.close();
    expect(() => table.snapshot()).toThrow();
  });

  it("gives out no snapshot once it closes, and leaves a running reader its own", async () => {
    const { table, shelf } = shelfAt(5);
    const held = shelf.take();
    apply(table, 6);
    shelf.deliver(6);
    const closed = shelf.close();
    expect(() => shelf.take()).toThrow(UnavailableError);
    const seen: number[] = [];
    shelf.whenAt(6, (snapshot) => seen.push(indexOf(snapshot)));
    expect([seen, indexOf(held)]).toEqual([[], 5]);
    await closed;
  });

  it("closes a table that arrives after its own end", async () => {
    const { shelf } = shelfAt(5);
    await shelf.close();
    const late = new MemoryTable();
    await shelf.exchange(late);
    expect(() => late.snapshot()).toThrow();
  });
});
