import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it, onTestFinished } from "vitest";
import { git } from "../repository.ts";
import { changedLines, faultsAt, faultsIn, shuffled } from "./draw.ts";
import { nameOf } from "./faults.ts";

describe("a draw", () => {
  const faults = faultsIn(["packages/hcl"]);

  it("follows from its seed, and keeps its order when other files leave", () => {
    const drawn = shuffled(faults, 1);
    const isInLexer = ({ file }: { file: string }): boolean => file.endsWith("/lexer.ts");
    expect(shuffled(faults.filter(isInLexer), 1)).toEqual(drawn.filter(isInLexer));
    expect(shuffled(faults, 2).slice(0, 5)).not.toEqual(drawn.slice(0, 5));
    expect(new Set(drawn)).toEqual(new Set(faults));
  });

  it("finds a fault again by its name", () => {
    const fault = faults[0] ?? expect.unreachable();
    expect(faultsAt(nameOf(fault))).toEqual([fault]);
    expect(() => faultsAt(`${fault.file}:1`)).toThrow("there is no fault at");
  });

  it.each(["docs", "packages/hc", "packages/raft/src/testing"])("refuses %s, which has no product code", (path) => {
    expect(() => faultsIn([path])).toThrow("holds no source");
  });
});

describe("changedLines", () => {
  it("has committed, unstaged and untracked lines, but no deleted ones", () => {
    const root = mkdtempSync(`${tmpdir()}/changed-`);
    onTestFinished(() => rmSync(root, { recursive: true }));
    const commit = (lines: string): void => {
      writeFileSync(`${root}/a b.ts`, lines);
      git(root, "add", ".");
      git(root, "-c", "user.name=t", "-c", "user.email=t@example.com", "commit", "--no-gpg-sign", "-m", "change");
    };
    git(root, "init");
    commit("a\nb\nc\nd\ne\n");
    commit("a\nB\nc\nd\ne\n");
    writeFileSync(`${root}/a b.ts`, "a\nB\nc\ne\nf\ng\n");
    writeFileSync(`${root}/new.ts`, "x\n");
    expect(Object.fromEntries(changedLines(root, "HEAD~"))).toEqual({
      "a b.ts": [
        [2, 2],
        [5, 6],
      ],
      "new.ts": [[1, Number.POSITIVE_INFINITY]],
    });
    expect(() => changedLines(root, "--cached")).toThrow("--since takes a commit");
  });
});
