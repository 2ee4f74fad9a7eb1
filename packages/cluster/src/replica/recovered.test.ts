import { MemoryTable } from "@strongroom/storage/testing";
import { describe, expect, it, vi } from "vitest";
import { readRemoved } from "./recovered.ts";

describe("readRemoved", () => {
  it("closes its iterator and then its snapshot, which would keep old files of the table", async () => {
    const table = new MemoryTable();
    const snapshot = table.snapshot();
    const iterator = snapshot.iterator({ gte: Uint8Array.of(0), lt: Uint8Array.of(1) });
    vi.spyOn(table, "snapshot").mockReturnValue(snapshot);
    vi.spyOn(snapshot, "iterator").mockReturnValue(iterator);
    const [closesIterator, closesSnapshot] = [vi.spyOn(iterator, "close"), vi.spyOn(snapshot, "close")];
    expect(await readRemoved(table)).toEqual([]);
    expect(closesIterator).toHaveBeenCalledBefore(closesSnapshot);
    expect(closesSnapshot).toHaveBeenCalledOnce();
  });
});
