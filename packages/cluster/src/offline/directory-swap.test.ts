import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { completeSwap, hasUnfinishedSwap } from "./directory-swap.ts";
import { holdsData, refuseUnfinishedRestore } from "./restore-directory.ts";

const KEPT = "before-recovery-19700101T000000.000Z";

describe("a swap of the node in a data directory", () => {
  it.each([
    ["before the first move", { old: ["a", "b"], new: ["recovery.built/a", "recovery.built/b"] }],
    ["while the old node moves out", { old: ["recovery.old/a", "b"], new: ["recovery.built/a", "recovery.built/b"] }],
    ["between the two nodes", { old: [`${KEPT}/a`, `${KEPT}/b`], new: ["recovery.built/a", "recovery.built/b"] }],
    ["while the new node moves in", { old: [`${KEPT}/a`, `${KEPT}/b`], new: ["a", "recovery.placing/b"] }],
  ])("that was interrupted %s lets no server start, and can be completed", async (_, files) => {
    const directory = mkdtempSync(join(tmpdir(), "strongroom-swap-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    for (const [node, paths] of Object.entries(files)) {
      for (const path of paths.map((each) => join(directory, each))) {
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, node);
      }
    }
    expect(() => refuseUnfinishedRestore(directory)).toThrow("raft recover -in-place");
    expect(await holdsData(directory)).toBe(true);

    expect(completeSwap(directory, 0)).toBe(join(directory, KEPT));
    expect(hasUnfinishedSwap(directory)).toBe(false);
    expect(readdirSync(directory).sort()).toEqual(["a", "b", KEPT]);
    const contents = ["a", "b", `${KEPT}/a`, `${KEPT}/b`].map((path) => readFileSync(join(directory, path), "utf8"));
    expect(contents).toEqual(["new", "new", "old", "old"]);
  });
});
