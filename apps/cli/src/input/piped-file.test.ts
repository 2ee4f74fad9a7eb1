import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, describe, expect, it } from "vitest";
import { rereadable } from "./piped-file.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-pipe-"));
afterAll(() => rmSync(folder, { recursive: true }));

describe("rereadable", () => {
  it("keeps a named pipe in a copy that has no name, in the first folder that it can write", async () => {
    const pipe = join(folder, "pipe");
    execFileSync("mkfifo", [pipe]);
    const content = "x".repeat(300_000);
    const [path] = await Promise.all([
      rereadable({} as never, pipe, [join(folder, "missing"), folder]),
      writeFile(pipe, content),
    ]);
    expect([readFileSync(path, "utf8"), readFileSync(path, "utf8")]).toEqual([content, content]);
    expect(readdirSync(folder)).toEqual(["pipe"]);
  });

  it("takes standard input for -, unless that is a terminal, and leaves a file alone", async () => {
    const terminal = { inputBytes: () => Readable.from([Buffer.from("a"), Buffer.from("b")]) };
    expect(readFileSync(await rereadable(terminal as never, "-"), "utf8")).toBe("ab");
    await expect(rereadable({ inputIsTerminal: true } as never, "-")).rejects.toThrow("is a terminal");
    expect(await rereadable(terminal as never, import.meta.filename)).toBe(import.meta.filename);
  });
});
