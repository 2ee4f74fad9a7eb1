import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { replaceFile } from "@strongroom/os/files";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { writeFileDurably } from "./durable-file.ts";

const flushed: typeof writeFileDurably = (path, contents) => replaceFile(path, contents, 0o600, { flush: true });

describe.each([
  ["writeFileDurably", writeFileDurably],
  ["replaceFile with flush", flushed],
])("%s", (_, write) => {
  it.each([
    ["text", "a key"],
    ["bytes", Buffer.from("a key")],
  ])("syncs %s before the file has its name", (_kind, contents) => {
    const directory = fs.mkdtempSync(join(tmpdir(), "strongroom-durable-"));
    const path = join(directory, "key");
    const syncs: { size: number; hasName: boolean }[] = [];
    const spy = vi.spyOn(fs, "fsyncSync").mockImplementation((file) => {
      syncs.push({ size: fs.fstatSync(file).size, hasName: fs.existsSync(path) });
    });
    syncBuiltinESMExports();
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
      fs.rmSync(directory, { recursive: true });
    });

    write(path, contents);

    expect(syncs[0]).toEqual({ size: 5, hasName: false });
    expect(fs.readFileSync(path, "utf8")).toBe("a key");
  });
});
