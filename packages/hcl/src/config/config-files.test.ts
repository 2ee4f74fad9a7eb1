import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { readConfigFiles } from "./config-files.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-config-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

describe("readConfigFiles", () => {
  it("reads files in the given order, and the HCL and JSON files of a directory", () => {
    const at = (name: string) => join(directory, name);
    for (const name of ["b.json", "a.hcl", "notes.txt", "alone"]) writeFileSync(at(name), name);
    const read = readConfigFiles([at("alone"), directory]);
    expect(read).toEqual(["alone", "a.hcl", "b.json"].map((name) => ({ name: at(name), source: name })));
  });

  it("reads the encodings of Windows, and refuses others by the file's name", () => {
    const file = join(directory, "server.hcl");
    const text = 'path = "/srv/daten-für-strongroom"\n';
    for (const saved of [Buffer.from(`\ufeff${text}`), Buffer.from(`\ufeff${text}`, "utf16le")]) {
      writeFileSync(file, saved);
      expect(readConfigFiles([file])).toEqual([{ name: file, source: text }]);
    }
    writeFileSync(file, Buffer.from(text, "latin1"));
    expect(() => readConfigFiles([file])).toThrow(`${file}: line 1 is not valid UTF-8`);
  });

  it("reports what cannot be read", () => {
    mkdirSync(join(directory, "empty"));
    expect(() => readConfigFiles([join(directory, "empty")])).toThrow("contains no configuration");
    expect(() => readConfigFiles([join(directory, "nowhere.hcl")])).toThrow("cannot be read: ENOENT");
  });
});
