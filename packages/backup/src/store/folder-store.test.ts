import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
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

  it("checks the path that a link leads to, before it creates a folder", async () => {
    const folder = temporaryDirectory();
    mkdirSync(join(folder, "forbidden"));
    symlinkSync("forbidden", join(folder, "link"));
    const store = new FolderStore(join(folder, "link", "backups"), (path) => {
      if (path.includes("/forbidden/")) throw new Error("not here");
    });
    await expect(store.write("file", bytes(), NEVER)).rejects.toThrow("not here");
    expect(existsSync(join(folder, "forbidden", "backups"))).toBe(false);
  });
});
