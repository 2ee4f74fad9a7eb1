import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { FileDamage, hasAt } from "./level-bytes.ts";

describe("hasAt", () => {
  it("notices a change of any byte, in pieces of any size, and a file that is too short", () => {
    const directory = mkdtempSync(join(tmpdir(), "strongroom-bytes-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const path = join(directory, "file");
    writeFileSync(path, "head:the tail");
    const tail = Buffer.from("the tail");
    for (const scratch of [1, 3, 8, 20].map((size) => Buffer.alloc(size))) {
      expect(hasAt(path, 5, tail, scratch)).toBe(true);
      for (const at of tail.keys()) expect(hasAt(path, 5, Buffer.from(tail).fill(0, at, at + 1), scratch)).toBe(false);
      expect(() => hasAt(path, 5, Buffer.from("the tail and more"), scratch)).toThrow(FileDamage);
    }
  });
});
