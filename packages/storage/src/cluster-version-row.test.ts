import { describe, expect, it } from "vitest";
import { clusterVersionOf, raiseClusterVersion } from "./cluster-version-row.ts";
import { KEY_KIND } from "./keys.ts";
import { runTransaction } from "./run-transaction.ts";
import { guardEpoch } from "./testing/guard-epoch.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import { Transaction } from "./transaction.ts";

const WRITE = { mode: "write", deadlineMs: 1_000 } as const;

describe("raiseClusterVersion", () => {
  it("stops a write from before that guards only the cluster's epoch", async () => {
    const store = new MemoryStore();
    const old = new Transaction(store.localSnapshot());
    guardEpoch(old);
    old.put(Uint8Array.of(KEY_KIND.barrier), 0, Uint8Array.of(1));
    await runTransaction(store, (tx) => raiseClusterVersion(tx, 7), WRITE);
    expect(await store.commit(old.draft(), WRITE)).toEqual({ outcome: "conflict", guard: 0 });
  });

  it("writes nothing once the version is reached", async () => {
    const store = new MemoryStore();
    for (const version of [7, 7, 6]) await runTransaction(store, (tx) => raiseClusterVersion(tx, version), WRITE);
    expect([store.commits, (await runTransaction(store, clusterVersionOf, WRITE)).result]).toEqual([1, 7]);
  });
});
