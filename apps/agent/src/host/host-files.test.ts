import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, utf8 } from "@strongroom/runtime";
import { nodeEntropy } from "@strongroom/runtime/node";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { KeptFiles } from "./kept-files.ts";
import { LogFile } from "./log-file.ts";
import { writeOutput } from "./output-file.ts";
import { PersistentCache } from "./persistent-cache.ts";

let folder = "";
let path = "";

beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), "strongroom-host-"));
  path = join(folder, "file");
  return () => fs.rmSync(folder, { recursive: true });
});

describe("writeOutput", () => {
  it("hides a new file and the names in its folder from other users, unless the file is for them", () => {
    const mask = process.umask(0o022);
    onTestFinished(() => void process.umask(mask));
    const modesOf = (name: string, more: object = {}) => {
      const file = join(folder, name, "file");
      writeOutput({ path: file, bytes: utf8("secret"), createsDirectories: true, ...more });
      return [file, join(folder, name)].map((each) => fs.statSync(each).mode & 0o777);
    };
    expect(modesOf("default")).toEqual([0o640, 0o751]);
    expect(modesOf("open", { mode: 0o644 })).toEqual([0o644, 0o755]);
    expect(modesOf("given", { group: String(process.getgid?.()) })).toEqual([0o640, 0o755]);
  });

  it("keeps the owner, group and mode of an existing file", () => {
    fs.writeFileSync(path, "old", { mode: 0o440 });
    if (process.getuid?.() === 0) fs.chownSync(path, 1234, 4321);
    const { uid, gid, mode, ino } = fs.statSync(path);
    expect(writeOutput({ path, bytes: utf8("new") })).toBe(true);
    expect(fs.statSync(path)).toMatchObject({ uid, gid, mode, size: 3 });
    expect(fs.statSync(path).ino).not.toBe(ino);
  });

  it("only corrects the mode of a file that has the right bytes", () => {
    fs.writeFileSync(path, "same", { mode: 0o644 });
    const { ino, mtimeMs } = fs.statSync(path);
    expect(writeOutput({ path, bytes: utf8("same"), mode: 0o600 })).toBe(false);
    expect(fs.statSync(path)).toMatchObject({ ino, mtimeMs, mode: 0o100600 });
  });

  it("replaces a symbolic link instead of writing through it", () => {
    fs.writeFileSync(join(folder, "other"), "kept", { mode: 0o600 });
    fs.symlinkSync("other", path);
    writeOutput({ path, bytes: utf8("secret") });
    expect([fs.readFileSync(join(folder, "other"), "utf8"), fs.lstatSync(path).mode]).toEqual(["kept", 0o100600]);
  });

  it("advises mounting the folder if the file is a mount point, and leaves no part behind", () => {
    fs.writeFileSync(path, "old");
    // Mounting a file needs privileges that tests lack. This is the kernel's answer.
    const rename = vi.spyOn(fs, "renameSync").mockImplementation(() => {
      throw Object.assign(new Error("EBUSY: resource busy or locked"), { code: "EBUSY" });
    });
    syncBuiltinESMExports();
    onTestFinished(() => {
      rename.mockRestore();
      syncBuiltinESMExports();
    });
    expect(() => writeOutput({ path, bytes: utf8("new") })).toThrow("Mount its folder");
    expect([fs.readdirSync(folder), fs.readFileSync(path, "utf8")]).toEqual([["file"], "old"]);
  });
});

describe("PersistentCache", () => {
  const open = (keyRotates = false): PersistentCache =>
    new PersistentCache(
      { directory: folder, keyFile: path, keyRotates, exitsOnError: true },
      { entropy: nodeEntropy, logger: silentLogger },
    );

  it("refuses a file in which any byte has changed", () => {
    open().part("delivery").save("token");
    expect(open().part("delivery").restored).toBe("token");
    const file = join(folder, "strongroom-agent-cache");
    const bytes = fs.readFileSync(file);
    for (const index of bytes.keys()) {
      fs.writeFileSync(file, bytes.with(index, (bytes[index] ?? 0) ^ 1));
      expect(open).toThrow("cannot restore the cache");
    }
  });

  it("follows a service account's token, and starts empty if it has missed a change", () => {
    fs.writeFileSync(path, "a".repeat(40));
    const cache = open(true);
    cache.part("proxy").save("leases");
    fs.writeFileSync(path, "b".repeat(40));
    expect(open(true).part("proxy").restored).toBeUndefined();
    cache.followKey();
    expect(open(true).part("proxy").restored).toBe("leases");
  });
});

describe("LogFile", () => {
  it("rotates by size and keeps the newest files", () => {
    let nowMs = 1_800_000_000_000;
    const log = new LogFile(
      { path, maxBytes: 1, maxAgeMs: 1e9, maxFiles: 2 },
      { wallMs: () => nowMs++, monotonicMs: () => 0 },
    );
    for (const line of "abcde") log.write(line);
    log.close();
    expect(
      fs
        .readdirSync(folder)
        .sort()
        .map((name) => fs.readFileSync(join(folder, name), "utf8")),
    ).toEqual(["c", "d", "e"]);
  });
});

describe("KeptFiles", () => {
  it("does not save the digests again that an earlier run has saved", () => {
    const texts: string[] = [];
    for (const content of ["one", "one", "two"]) {
      const kept = new KeptFiles(
        { logger: silentLogger },
        { restored: texts.at(-1), save: (text) => texts.push(text) },
      );
      kept.write(new Map([["owner", [{ path, bytes: utf8(content) }]]]));
    }
    expect(texts).toHaveLength(2);
  });
});
