import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { chunksOf, digestOf, NEVER, storeSuite } from "../testing/store-suite.ts";
import { FolderStore } from "./folder-store.ts";

const bytes = () => chunksOf(new Uint8Array(5));

describe("FolderStore", () => {
  storeSuite(() => new FolderStore(join(temporaryDirectory(), "new", "folder")));

  it("creates private files, and neither replaces a file nor follows a link", async () => {
    const folder = temporaryDirectory();
    const store = new FolderStore(folder);
    await store.write("new", bytes(), NEVER);
    expect(statSync(join(folder, "new")).mode & 0o777).toBe(0o600);
    writeFileSync(join(folder, "other"), "kept");
    symlinkSync("other", join(folder, "link"));
    for (const name of ["other", "link"]) await expect(store.write(name, bytes(), NEVER)).rejects.toThrow("exists");
    await expect(digestOf(store.read("link", NEVER))).rejects.toThrow("ELOOP");
    expect(readFileSync(join(folder, "other"), "utf8")).toBe("kept");
  });

  it("stops before it takes the room that the node needs", async () => {
    const folder = temporaryDirectory();
    const used = () => readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
    const store = new FolderStore(folder, { checkPath() {}, roomIn: async () => 12_000_000 - used() });
    const large = () => chunksOf(new Uint8Array(7_000_000));
    await store.write("first", large(), NEVER);
    await expect(store.write("second", large(), NEVER)).rejects.toThrow("min_free_bytes");
    expect(readdirSync(folder)).toEqual(["first"]);
  });

  it("checks the path that a link leads to, before it creates a folder", async () => {
    const folder = temporaryDirectory();
    mkdirSync(join(folder, "forbidden"));
    symlinkSync("forbidden", join(folder, "link"));
    const store = new FolderStore(join(folder, "link", "backups"), {
      checkPath(path) {
        if (path.includes("/forbidden/")) throw new Error("not here");
      },
      roomIn: async () => 100,
    });
    await expect(store.write("file", bytes(), NEVER)).rejects.toThrow("not here");
    expect(existsSync(join(folder, "forbidden", "backups"))).toBe(false);
  });
});
