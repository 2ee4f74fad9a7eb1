import { describe, expect, it } from "vitest";
import { MemoryStore } from "../testing/memory-store.ts";
import { NEVER } from "../testing/store-suite.ts";
import { BackupStoreError } from "./backup-store.ts";
import { tryStore } from "./store-trial.ts";

describe("tryStore", () => {
  it("leaves a sound store as it was", async () => {
    const store = new MemoryStore({ files: new Map(["a", "z"].map((name) => [name, new Uint8Array(1)])) });
    await tryStore(store, "id", NEVER);
    expect([...store.state.files.keys()]).toEqual(["a", "z"]);
  });

  it.each(["write", "list", "read", "remove"] as const)("passes on the refusal of a %s", async (refused) => {
    const store = new MemoryStore();
    store.state.onCall = (call) => {
      if (call === refused) throw new BackupStoreError(`no ${call}`);
    };
    await expect(tryStore(store, "id", NEVER)).rejects.toThrow(`no ${refused}`);
    expect(store.state.files.size > 0).toBe(refused === "remove");
  });

  it("refuses a store that lists in the order of the writes, or changes a file", async () => {
    const unordered = new MemoryStore();
    unordered.namesAfter = async function* (after) {
      yield* [...unordered.state.files.keys()].filter((name) => name > after);
    };
    await expect(tryStore(unordered, "id", NEVER)).rejects.toThrow("in the order of their names");
    const changing = new MemoryStore();
    changing.state.onCall = (call, path) => void (call === "read" && changing.state.files.get(path)?.fill(0));
    await expect(tryStore(changing, "id", NEVER)).rejects.toThrow("other bytes");
  });

  it("ends with its signal, also if the store ignores that", async () => {
    const limit = new AbortController();
    const store = new MemoryStore({ files: new Map(), onCall: () => new Promise(() => limit.abort()) });
    await expect(tryStore(store, "id", limit.signal)).rejects.toThrow("does not answer in time");
  });
});
