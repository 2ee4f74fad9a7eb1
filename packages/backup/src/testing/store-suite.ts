/** The contract of `BackupStore`. */
import { createHash, randomBytes } from "node:crypto";
import { expect, it } from "vitest";
import { backupFileName, listBackups } from "../store/backup-name.ts";
import { type BackupStore, BackupStoreError } from "../store/backup-store.ts";
import { collect } from "./collect.ts";

export const NEVER: AbortSignal = new AbortController().signal;
const MIB = 1024 * 1024;

/** Streams bytes in chunks whose size divides no part. */
export async function* chunksOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 300_007) yield bytes.subarray(at, at + 300_007);
}

export async function digestOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest("hex");
}

/** `open` returns a store of an empty folder. */
export function storeSuite(open: () => BackupStore): void {
  const newestBackup = async (store: BackupStore, prefix: string) => (await listBackups(store, prefix, NEVER))[0]?.name;

  it.each([0, 1000, 8 * MIB, 17 * MIB])("returns a file of %i bytes as it was written", async (size) => {
    const store = open();
    const bytes = randomBytes(size);
    expect(await store.write("a b+(c).snap", chunksOf(bytes), NEVER)).toBe(size);
    expect(await digestOf(store.read("a b+(c).snap", NEVER))).toBe(await digestOf(chunksOf(bytes)));
    expect(await store.list("", NEVER)).toEqual([{ name: "a b+(c).snap", bytes: size }]);
  });

  it("stores nothing if the stream fails, and passes its error on", async () => {
    const store = open();
    async function* failing(): AsyncGenerator<Uint8Array> {
      yield* chunksOf(new Uint8Array(9 * MIB));
      throw new RangeError("the source failed");
    }
    await expect(store.write("file", failing(), NEVER)).rejects.toThrow(RangeError);
    expect(await store.list("", NEVER)).toEqual([]);
    const unfinished: string[] = [];
    await store.removeUnfinished((name) => unfinished.push(name) > 0, NEVER);
    expect(unfinished).toEqual([]);
  });

  it("removes the remains of an interrupted write, and leaves those of another writer", async () => {
    const store = open();
    const resume = Promise.withResolvers<void>();
    const halfWritten = async (name: string): Promise<{ done: Promise<number> }> => {
      const reached = Promise.withResolvers<void>();
      async function* pausing(): AsyncGenerator<Uint8Array> {
        yield* chunksOf(new Uint8Array(9 * MIB));
        reached.resolve();
        await resume.promise;
      }
      const done = store.write(name, pausing(), NEVER);
      await Promise.race([reached.promise, done]);
      return { done };
    };
    const [ours, theirs] = [await halfWritten("ours"), await halfWritten("theirs")];
    expect(await store.list("", NEVER)).toEqual([]);
    await store.removeUnfinished((name) => name === "ours", NEVER);
    resume.resolve();
    await expect(ours.done).rejects.toThrow(BackupStoreError);
    await theirs.done;
    expect(await store.list("", NEVER)).toEqual([{ name: "theirs", bytes: 9 * MIB }]);
  });

  it("keeps a folder's files apart, and lists their names in order after a name", async () => {
    const store = open();
    const folder = store.folder("log");
    expect(await collect(folder.namesAfter("", NEVER))).toEqual([]);
    for (const name of ["3", "1", "4-a", "2"]) await folder.write(name, chunksOf(randomBytes(9)), NEVER);
    expect(await collect(folder.namesAfter("2", NEVER))).toEqual(["3", "4-a"]);
    expect(await store.list("", NEVER)).toEqual([]);
    expect(await collect(store.namesAfter("", NEVER))).toEqual([]);
  });

  it("finds the newest backup by the time in its name, and removes a file once or twice", async () => {
    const store = open();
    const older = backupFileName({ filePrefix: "z", timeMs: 1000, owner: "f".repeat(16) });
    const newer = backupFileName({ filePrefix: "a", timeMs: 1001, owner: "0".repeat(16) });
    for (const name of [newer, older, "notes.snap"]) await store.write(name, chunksOf(randomBytes(9)), NEVER);
    expect(await newestBackup(store, "")).toBe(newer);
    expect(await newestBackup(store, "z")).toBe(older);
    await store.remove(newer, NEVER);
    await store.remove(newer, NEVER);
    expect(await newestBackup(store, "a")).toBeUndefined();
    await expect(digestOf(store.read(newer, NEVER))).rejects.toThrow(BackupStoreError);
  });
}
