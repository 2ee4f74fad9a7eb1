import { runTransaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it, vi } from "vitest";
import { DueIndex, PARKED_MS } from "./due-index.ts";
import { LeaderStore } from "./leader-store.ts";

/** A leader whose state keeps its identity until the next write, like that of a worker. */
function leader() {
  const index = new DueIndex(0x7f);
  const memory = new MemoryStore();
  const store = new LeaderStore(memory, new AbortController().signal);
  const state = vi.spyOn(store, "localState").mockReturnValue({});
  const now = vi.spyOn(store, "nowMs");
  const reads = vi.spyOn(store, "localRows");
  const add = async (dueMs: number): Promise<void> => {
    const key = index.key(dueMs, new Uint8Array(20));
    await runTransaction(memory, (tx) => tx.put(key, 0, new Uint8Array(0)), { mode: "write", deadlineMs: 1000 });
    state.mockReturnValue({});
  };
  const dueAt = async (nowMs: number): Promise<number> => {
    now.mockReturnValue(nowMs);
    const due: unknown[] = [];
    await index.search(store, async (rows) => void due.push(...rows))();
    return due.length;
  };
  return { index, store, reads, add, dueAt };
}

describe("DueIndex", () => {
  it("reads an unchanged state again only when its first entry is due", async () => {
    const { reads, add, dueAt } = leader();
    await add(5_000);
    expect([await dueAt(1_000), await dueAt(2_000), await dueAt(4_999)]).toEqual([0, 0, 0]);
    expect(reads).toHaveBeenCalledTimes(1);
    expect(await dueAt(5_000)).toBe(1);
  });

  it("finds an entry that was added meanwhile, and one that was far ahead", async () => {
    const { add, dueAt } = leader();
    await add(3_600_000);
    expect(await dueAt(1_000)).toBe(0);
    await add(1_500);
    expect(await dueAt(2_000)).toBe(1);
    expect(await dueAt(3_600_000)).toBe(2);
  });

  it("looks for parked entries once in each state without any", async () => {
    const { index, store, reads, add } = leader();
    const owners = async (): Promise<number> => {
      let count = 0;
      for await (const _ of index.parkedByOwner(store)) count++;
      return count;
    };
    expect([await owners(), await owners(), reads.mock.calls.length]).toEqual([0, 0, 1]);
    await add(PARKED_MS);
    expect([await owners(), await owners()]).toEqual([1, 1]);
  });
});
