import { utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import type { SecretVersion } from "../types.ts";
import { type FolderSource, readFolders } from "./folder-reader.ts";

const VERSION: SecretVersion = {
  number: 1,
  createdTime: new Date(0),
  deletionTime: undefined,
  destroyed: false,
  customMetadata: {},
};

/** Before each of the first `changes` reads, one change adds a secret and writes their number into all. */
function growingFolder(changes: number, size = 1): FolderSource {
  let count = size;
  return {
    mount: "secret",
    list: async () => Array.from({ length: count }, (_, i) => `s${i}`),
    async getMany(paths) {
      if (count < size + changes) count++;
      const secret = { data: { count }, bytes: utf8(JSON.stringify({ count })), version: VERSION };
      return paths.map((path) => ({ path, secret, error: undefined }));
    },
  };
}

describe("readFolders", () => {
  it("misses no secret that is added between the list and the read", async () => {
    const reading = await readFolders(growingFolder(2), ["a/"], {});
    expect(reading.get("a/")).toMatchObject([0, 1, 2].map((i) => ({ path: `secret/a/s${i}`, data: { count: 3 } })));
  });

  it("fails rather than return part of a state", async () => {
    await expect(readFolders(growingFolder(100), ["a/"], {})).rejects.toMatchObject({ code: "unavailable" });
    await expect(readFolders(growingFolder(0, 1001), ["a/"], {})).rejects.toMatchObject({ code: "folder_settings" });
  });
});
