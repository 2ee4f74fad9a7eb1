/** A folder on a file system that does what network file systems do. */
import { writeFileSync } from "node:fs";
import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { collect } from "../testing/collect.ts";
import { NEVER } from "../testing/store-suite.ts";
import { FolderStore } from "./folder-store.ts";

beforeEach(() => {
  for (const name of ["lstat", "opendir"] as const) vi.spyOn(files, name);
  syncBuiltinESMExports();
});

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const failure = (code: string) => Object.assign(new Error(`${code}: it has failed, lstat`), { code });

function folderWith(...names: string[]): FolderStore {
  const folder = temporaryDirectory();
  for (const name of names) writeFileSync(join(folder, name), "");
  return new FolderStore(folder);
}

/** Lists `names`, and then fails with `error` if there is one. */
function listing(names: Iterable<string>, error?: Error): typeof files.opendir {
  async function* entries() {
    for (const name of names) yield { name, isFile: () => true };
    if (error !== undefined) throw error;
  }
  return async () => entries() as never;
}

describe("a folder", () => {
  it("is listed again if a file vanishes while its type is read", async () => {
    const store = folderWith("1", "2", "3");
    vi.mocked(files.opendir).mockImplementationOnce(listing(["2"], failure("ENOENT")));
    expect(await collect(store.namesAfter("", NEVER))).toEqual(["1", "2", "3"]);
    vi.mocked(files.opendir).mockImplementation(listing(["2"], failure("ENOENT")));
    await expect(collect(store.namesAfter("", NEVER))).rejects.toThrow("cannot list the files");
    await expect(store.list("", NEVER)).rejects.toThrow("cannot list the files");
  });

  it("does not leave out a file whose size it cannot read", async () => {
    vi.mocked(files.lstat).mockRejectedValueOnce(failure("EIO"));
    await expect(folderWith("1").list("", NEVER)).rejects.toThrow("EIO");
  });

  it.each([
    [7 * 43_200, 1],
    [450_000, 2],
  ])("lists %i names in order, and is read %i times for that", async (count, passes) => {
    const names = Array.from({ length: count }, (_, at) => String(1_000_000 + at));
    vi.mocked(files.opendir).mockImplementation(listing(names.toReversed()));
    const listed = await collect(folderWith().namesAfter("", NEVER));
    expect(listed.join() === names.join()).toBe(true);
    expect(files.opendir).toHaveBeenCalledTimes(passes);
  });

  it("that hangs takes two threads, and holds up neither its callers nor another folder", async () => {
    const [hanging, answer] = [folderWith("1"), Promise.withResolvers<never>()];
    vi.mocked(files.opendir).mockReturnValue(answer.promise);
    const limit = new AbortController();
    const calls = Promise.allSettled([1, 2, 3, 4].map((at) => hanging.folder(String(at)).list("", limit.signal)));
    await vi.waitFor(() => expect(files.opendir).toHaveBeenCalledTimes(2));
    limit.abort();
    expect((await calls).map(({ status }) => status)).toEqual(Array(4).fill("rejected"));
    expect(files.opendir).toHaveBeenCalledTimes(2);
    vi.mocked(files.opendir).mockReset();
    expect(await folderWith("a").list("", NEVER)).toHaveLength(1);
    answer.reject(failure("EIO"));
    expect(await hanging.list("", NEVER)).toHaveLength(1);
  });
});
