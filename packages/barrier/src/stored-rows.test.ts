import { utf8 } from "@strongroom/runtime";
import { type Row, runTransaction, Transaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it, vi } from "vitest";
import { IntegrityError } from "./errors.ts";
import type { StoredRows } from "./stored-rows.ts";
import { openTestBarrier, TEST_SCOPE } from "./testing/test-barrier.ts";

const SECRET = utf8("a value that must not be kept in clear");

async function storedAs(value: Uint8Array) {
  const { barrier } = openTestBarrier();
  const store = new MemoryStore();
  const put = (tx: Transaction): void => barrier.view(tx, TEST_SCOPE).put("a", value);
  await runTransaction(store, put, { mode: "write", deadlineMs: 1000 });
  const kept = new Map<string, Row>();
  const storedRows: StoredRows = { get: (_, key) => kept.get(key), fill: (key, _, row) => void kept.set(key, row) };
  const snapshot = store.localSnapshot();
  const view = (tx = new Transaction(snapshot, { readOnly: true })) => barrier.view(tx, TEST_SCOPE, { storedRows });
  return { barrier, snapshot, kept, view };
}

describe("stored rows", () => {
  it("are kept encrypted, and spare the next read the table", async () => {
    const { snapshot, kept, view } = await storedAs(SECRET);
    expect(view().get("a")).toEqual(SECRET);
    const reads = vi.spyOn(snapshot, "get");
    expect(view().get("a")).toEqual(SECRET);
    expect(reads).not.toHaveBeenCalled();
    expect([...kept.values()].map(({ value }) => Buffer.from(value).includes(Buffer.from(SECRET)))).toEqual([false]);
  });

  it("need the key for each read", async () => {
    const { barrier, view } = await storedAs(SECRET);
    const early = view();
    early.get("a");
    barrier.seal();
    expect(() => early.get("a")).toThrow("sealed");
  });

  it("are not kept if they are large, or do not decrypt", async () => {
    const large = await storedAs(new Uint8Array(20_000));
    expect(large.view().get("a")).toHaveLength(20_000);
    const { snapshot, kept, view } = await storedAs(SECRET);
    snapshot.get(view().storageKey("a"))?.value.fill(0, -8);
    expect(() => view().get("a")).toThrow(IntegrityError);
    expect([large.kept.size, kept.size]).toEqual([0, 0]);
  });

  it("do not serve a transaction that writes, which guards the row and sees its own changes", async () => {
    const { snapshot, view } = await storedAs(SECRET);
    view().get("a");
    const tx = new Transaction(snapshot);
    const writing = view(tx);
    writing.get("a");
    writing.delete("a");
    expect(writing.get("a")).toBeUndefined();
    expect(tx.draft().guards.map(({ kind }) => kind)).toContain("point");
  });
});
