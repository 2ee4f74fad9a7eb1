import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { maskedCrc } from "./level-bytes.ts";
import { LevelManifest } from "./level-manifest.ts";

const [WHOLE, FIRST, LAST] = [1, 2, 4];
const key = (byte: number) => [9, byte, ...Array<number>(8).fill(7)];
const added = (level: number, number: number, from: number, to: number) => [
  7,
  level,
  number,
  99,
  ...key(from),
  ...key(to),
];

function record(type: number, ...edits: readonly number[][]): Buffer {
  const bytes = Buffer.from([0, 0, 0, 0, 0, 0, type, ...edits.flat()]);
  bytes.writeUInt32LE(maskedCrc(bytes.subarray(6)));
  bytes.writeUInt16LE(bytes.length - 7, 4);
  return bytes;
}

function open(...records: readonly Buffer[]): LevelManifest {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-manifest-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "CURRENT"), "MANIFEST\n");
  writeFileSync(join(directory, "MANIFEST"), Buffer.concat(records));
  return new LevelManifest(directory);
}

describe("LevelManifest", () => {
  it("finds the files of a range in the order of LevelDB's search, without deleted ones", () => {
    const manifest = open(
      record(WHOLE, [1, 2, 7, 7], added(2, 1, 0, 9), added(1, 2, 1, 3), added(1, 4, 8, 9), added(1, 3, 5, 6)),
      record(WHOLE, added(0, 5, 1, 3), added(0, 6, 3, 9), added(0, 7, 0, 9), [5, 1, ...key(7)], [6, 0, 7]),
    );
    const covering = (from: number, to = from) =>
      manifest
        .covering(Uint8Array.of(from), Uint8Array.of(to))
        .map(({ number }) => number)
        .join("");
    expect([covering(1), covering(3), covering(4), covering(6, 8), covering(10)]).toEqual([
      "521",
      "6521",
      "61",
      "6341",
      "",
    ]);
  });

  it("takes a record only when all its bytes are written", () => {
    const [manifest, edit] = [open(), added(0, 1, 0, 9)];
    for (const byte of Buffer.concat([record(FIRST, edit.slice(0, 5)), record(LAST, edit.slice(5))])) {
      expect(manifest.has(1)).toBe(false);
      appendFileSync(manifest.path, Uint8Array.of(byte));
      expect(manifest.refresh()).toBe(true);
    }
    expect([manifest.has(1), manifest.refresh()]).toEqual([true, false]);
  });

  it("skips the padding of a block, and stops at space that was never written", () => {
    const filler = record(WHOLE, Array<number>(32_768 - 7 - 5).fill(2));
    expect(open(filler, Buffer.alloc(5), record(WHOLE, added(0, 1, 0, 9)), Buffer.alloc(20)).has(1)).toBe(true);
  });

  it("refuses a damaged record", () => {
    expect(() => open(record(WHOLE, [2, 1]).fill(0, 8))).toThrow("wrong checksum");
    expect(() => open(record(WHOLE, [2, 128]))).toThrow("has no end");
  });
});
