import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { TableReadError } from "./errors.ts";
import { keyAfter } from "./keys.ts";
import { findTableDamage, LevelCheck } from "./level-check.ts";
import { filterHash, LevelFile } from "./level-file.ts";
import { LevelManifest } from "./level-manifest.ts";
import { LevelTable } from "./level-table.ts";
import type { TableOp } from "./table.ts";

const ROWS = 600;
const root = mkdtempSync(join(tmpdir(), "strongroom-check-"));
const sound = join(root, "sound");
const numbers = Array.from({ length: ROWS }, (_, n) => n);
/** The keys have all lengths modulo four, and bytes above 127, which the filter's hash treats differently. */
const keyOf = (n: number): Uint8Array => utf8(`${String(n).padStart(4, "0")}${"x".repeat(n % 4)}é`);
const expected = (n: number): string | undefined => (n % 3 === 0 ? undefined : `${n % 3 === 1 ? "new" : "old"} ${n}`);
let copies = 0;

/** Writes two files: all rows, and then a deletion or a new version for two of three. */
beforeAll(async () => {
  const table = await LevelTable.open(sound);
  await table.write(numbers.map((n) => ({ type: "put", key: keyOf(n), value: utf8(`old ${n}`) })));
  await table.flush();
  const change = (n: number): TableOp =>
    n % 3 === 0 ? { type: "delete", key: keyOf(n) } : { type: "put", key: keyOf(n), value: utf8(`new ${n}`) };
  await table.write(numbers.filter((n) => n % 3 !== 2).map(change));
  await table.flush();
  await table.close();
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

function copy(): { readonly directory: string; readonly files: readonly string[] } {
  const directory = join(root, String(copies++));
  cpSync(sound, directory, { recursive: true });
  const names = readdirSync(directory).filter((name) => name.endsWith(".ldb"));
  return { directory, files: names.sort().map((name) => join(directory, name)) };
}

function flip(path: string, at: (bytes: Buffer) => number, bit = 0): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(at(bytes)) ^ (1 << bit), at(bytes));
  writeFileSync(path, bytes, { flag: "r+" });
}

/** The rows whose reads were refused. Every other read must be right. */
function refusedRows(table: LevelTable, rows: readonly number[] = numbers): readonly number[] {
  return rows.filter((n) => {
    try {
      const value = table.getSync(keyOf(n));
      expect(value && fromUtf8(value), `row ${n}`).toBe(expected(n));
      return false;
    } catch (error) {
      if (error instanceof TableReadError) return true;
      throw error;
    }
  });
}

async function list(table: LevelTable): Promise<number> {
  const snapshot = table.snapshot();
  const iterator = snapshot.iterator({ gte: Uint8Array.of(0), lt: Uint8Array.of(0xff) });
  try {
    let count = 0;
    for (let page = await iterator.next(50); page.length > 0; page = await iterator.next(50)) count += page.length;
    return count;
  } finally {
    await iterator.close();
    snapshot.close();
  }
}

describe("a table with damaged files", () => {
  it("refuses nothing while it is sound, also beside compactions", async () => {
    const { directory } = copy();
    expect(findTableDamage(directory)).toBeUndefined();
    const table = await LevelTable.open(directory, { checksValues: true });
    for (let round = 0; round < 12; round++) {
      await table.write([2, ROWS - 1].map((n) => ({ type: "put", key: keyOf(n), value: utf8(`old ${n}`) })));
      await table.flush();
      expect([refusedRows(table), await list(table)]).toEqual([[], (ROWS * 2) / 3]);
    }
    await table.close();
  });

  it("returns no absence, older version, deleted row or short list for a key with a flipped bit", async () => {
    const row = fc.integer({ min: 0, max: ROWS - 1 }).filter((n) => n % 3 !== 0);
    await fc.assert(
      fc.asyncProperty(row, fc.nat(7), async (n, bit) => {
        const { directory, files } = copy();
        const reported: Error[] = [];
        const table = await LevelTable.open(directory, { onDamage: (error) => reported.push(error) });
        // These reads use up the sample that is checked beforehand.
        for (let i = 0; i < 300; i++) table.getSync(utf8("z"));
        // The last byte of the key stands before its suffix and the value.
        flip(files[n % 3 === 1 ? 1 : 0] as string, (bytes) => bytes.indexOf(expected(n) as string) - 9, bit);
        expect(refusedRows(table, [n])).toEqual([n]);
        await expect(list(table)).rejects.toThrow(TableReadError);
        expect(reported[0]?.message).toMatch(/wrong checksum/);
        await table.close();
      }),
      { numRuns: 12 },
    );
  });

  it("notices a filter that changes after it was read", async () => {
    const { directory, files } = copy();
    const table = await LevelTable.open(directory);
    const rewritten = numbers.filter((n) => n % 3 === 1);
    expect(refusedRows(table, rewritten)).toEqual([]);
    const bytes = readFileSync(files[1] as string);
    const filters = bytes.indexOf("filter.leveldb");
    writeFileSync(files[1] as string, bytes.fill(0, filters - 300, filters - 200), { flag: "r+" });
    await new Promise((resolve) => setTimeout(resolve, 20));
    expect(refusedRows(table, rewritten).length).toBeGreaterThan(0);
    await table.close();
  });

  it("reports a damaged file that a compaction has replaced by one with valid checksums", async () => {
    const { directory, files } = copy();
    const reasons: string[] = [];
    const table = await LevelTable.open(directory, { onCompactedDamage: (reason) => reasons.push(reason) });
    const descriptors = () => readdirSync("/proc/self/fd").map((fd) => `/proc/self/fd/${fd}`);
    const isOpen = (path: string) => descriptors().some((fd) => existsSync(fd) && readlinkSync(fd) === path);
    await expect.poll(() => files.every(isOpen)).toBe(true);
    await new Promise((resolve) => setTimeout(resolve, 200));
    flip(files[0] as string, (bytes) => bytes.indexOf("old 599"));
    // LevelDB compacts a file that many reads have searched without a match.
    for (let i = 0; i < 300; i++) table.getSync(keyOf(2));
    await expect.poll(() => reasons).toEqual([expect.stringContaining(files[0] as string)]);
    await table.close();
    expect(findTableDamage(directory)).toBeUndefined();
  });

  it("is recognised before it is opened, wherever a bit is flipped", () => {
    fc.assert(
      fc.property(fc.nat(1), fc.nat(), fc.nat(7), (file, at, bit) => {
        const { directory, files } = copy();
        // The footer is mostly padding.
        flip(files[file] as string, (bytes) => at % (bytes.length - 48), bit);
        expect(findTableDamage(directory)).toMatch(/\.ldb/);
      }),
      { numRuns: 40 },
    );
  });

  it("is recognised if a file is short or missing", () => {
    const { directory, files } = copy();
    truncateSync(files[0] as string, 100);
    expect(findTableDamage(directory)).toMatch(/too short/);
    rmSync(files[0] as string);
    expect(findTableDamage(directory)).toMatch(/ENOENT/);
    expect(findTableDamage(join(root, "nowhere"))).toMatch(/ENOENT/);
  });
});

describe("LevelCheck", () => {
  function checked(checksValues = false) {
    const { directory, files } = copy();
    const [time, reported] = [new VirtualTime(), [] as string[]];
    const check = new LevelCheck(directory, { checksValues, onDamage: ({ message }) => reported.push(message) }, time);
    const original = readFileSync(files[0] as string);
    const damage = (text: string) => flip(files[0] as string, () => original.indexOf(text));
    return { directory, files, time, reported, check, damage };
  }

  it.each(["old 302", "filter.leveldb"])("trusts a check of %j for 10 ms, and a damaged part never again", (text) => {
    const { time, reported, check, damage } = checked();
    const confirm = () => check.confirmRow(keyOf(302), false);
    confirm();
    damage(text);
    time.advance(9);
    confirm();
    time.advance(1);
    expect(confirm).toThrow(TableReadError);
    damage(text);
    expect(confirm).toThrow(TableReadError);
    expect(reported).toHaveLength(2);
    for (const n of [0, ROWS - 1]) {
      if (text === "old 302") check.confirmRow(keyOf(n), false);
      else expect(() => check.confirmRow(keyOf(n), false)).toThrow(TableReadError);
    }
  });

  it("checks each block of a range, also if its last key is out of order", () => {
    for (const [from, to] of [
      [0, ROWS - 1],
      [302, 0],
    ] as const) {
      const { check, damage } = checked();
      damage("old 302");
      expect(() => check.confirmRange(keyOf(from), keyOf(to))).toThrow("wrong checksum");
    }
  });

  it("checks the oldest version of a row that is found only if values are not authenticated", () => {
    const [trusting, strict] = [checked(), checked(true)];
    for (const { damage } of [trusting, strict]) damage("old 302");
    trusting.check.confirmRow(keyOf(302), true);
    expect(() => strict.check.confirmRow(keyOf(302), true)).toThrow("wrong checksum");
  });

  it.each(["time has passed", "damage was met"])("checks only a sample before reads, until %s", (event) => {
    const { time, check, damage, reported } = checked();
    time.advance(1000);
    for (let n = 0; n < 128; n++) check.precheck(keyOf(0));
    damage("old 302");
    check.failed("no descriptor", new Error("EMFILE"));
    check.precheck(keyOf(302));
    expect(reported).toEqual([]);
    if (event === "time has passed") time.advance(20);
    else
      check.failed(
        "corrupt",
        new Error("read", { cause: Object.assign(new Error("block"), { code: "LEVEL_CORRUPTION" }) }),
      );
    expect(() => check.precheck(keyOf(302))).toThrow("wrong checksum");
  });

  it("reports a wrong footer and a missing manifest", () => {
    for (const fromEnd of [1, 48]) {
      const { directory, files, check } = checked();
      flip(files[0] as string, ({ length }) => length - fromEnd);
      expect(findTableDamage(directory)).toMatch(/the end of .* is wrong/);
      rmSync(join(directory, "CURRENT"));
      expect(() => check.precheck(keyOf(0))).toThrow("ENOENT");
    }
  });

  it("finds the block of each key, and its filter knows few others", () => {
    for (const listed of new LevelManifest(sound).files) {
      const file = new LevelFile(listed);
      const limits = Array.from({ length: file.blocks - 1 }, (_, block) => file.limitOf(block));
      const keys = [
        ...numbers.map(keyOf),
        ...limits.flatMap((limit) => [limit, limit.subarray(0, -1), keyAfter(limit)]),
      ];
      expect(keys.map((key) => file.blockOf(key))).toEqual(
        keys.map((key) => limits.filter((limit) => Buffer.compare(limit, key) < 0).length),
      );
      const held = (all: Uint8Array[]) => all.filter((key) => file.mayHold(file.blockOf(key), filterHash(key))).length;
      const stored = numbers.filter((n) => n % 3 !== 2).map(keyOf);
      expect([held(stored), held(stored.map(keyAfter)) < 20]).toEqual([stored.length, true]);
    }
  });
});
