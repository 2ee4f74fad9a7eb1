import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { zstdDecompressSync } from "node:zlib";
import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { readRecords } from "../auditor/read-records.ts";
import { HistoryWatch } from "../consumer/history-watch.ts";
import { enforceRetention } from "../consumer/retention.ts";
import { StreamReader } from "../consumer/stream-reader.ts";
import { closeLine, lineHash, NO_RECORD } from "../stream/chain.ts";
import { BLOCK_BYTES, compressed, framesOf, linesOf } from "../stream/compressed-segment.ts";
import { segmentFile } from "../stream/names.ts";
import { NodeAuditDisk } from "../stream/node-disk.ts";
import { recoverStreams } from "../stream/recovery.ts";
import { verifyStream } from "../verify.ts";
import { newAbsence } from "./client-absence.ts";
import { compressibleSegments, compressSegments } from "./compress-segments.ts";
import { IndexKeeper } from "./index-keeper.ts";
import { indexSegments } from "./index-segments.ts";
import { EVERY_REQUEST } from "./parse-query.ts";
import { searchFiles } from "./search-files.ts";
import { coveredSinceMs, searchStreams } from "./search-streams.ts";
import { readIndex } from "./segment-index.ts";

type Call = "fsyncSync" | "renameSync" | "rmSync" | "writeFileSync";

/** Runs `work` while calls of the file system do something else. */
function replacing(calls: readonly Call[], instead: () => void, work: () => void): void {
  const spies = calls.map((call) => vi.spyOn(fs, call).mockImplementation(instead));
  syncBuiltinESMExports();
  try {
    work();
  } finally {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  }
}

const STREAM = "000001-aaaaaaaa";
const [FIRST, SECOND, OPEN] = [1, 2, 3].map((segment) => segmentFile(STREAM, segment)) as [string, string, string];
const indexKey = new Uint8Array(32).fill(1);
const START_MS = Date.UTC(2030, 0, 1);
const DAY_MS = 86_400_000;
const QUERY = { ...EVERY_REQUEST, path: "s/wanted", limit: 1000 };
const RECORDS = 600;

/** Returns a directory with two complete segments of three blocks each, and an open one. */
function filled() {
  const directory = fs.mkdtempSync(join(tmpdir(), "strongroom-audit-"));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  let [seq, prev] = [0, NO_RECORD];
  for (const name of [FIRST, SECOND, OPEN]) {
    const lines = Array.from({ length: name === OPEN ? 2 : RECORDS }, (_, i) => {
      const time = new Date(START_MS + seq++ * 1000).toISOString();
      const request = { id: `r${(seq - 1) >> 1}`, operation: "read", path: i % 100 < 2 ? "s/wanted" : "s/other" };
      const record = { time, type: i % 2 ? "response" : "request", auth: {}, request, filler: "x".repeat(1000) };
      const line = closeLine(JSON.stringify(record).slice(0, -1), { seq, stream: STREAM, prev });
      prev = lineHash(Buffer.from(line));
      return `${line}\n`;
    });
    fs.writeFileSync(join(directory, name), lines.join(""));
    fs.utimesSync(join(directory, name), START_MS / 1000 + seq, START_MS / 1000 + seq);
  }
  const disk = new NodeAuditDisk(directory);
  const compress = (names = [FIRST, SECOND]) => compressSegments(disk, names, indexKey);
  return { directory, disk, compress, files: () => fs.readdirSync(directory).sort() };
}

/** Returns what each kind of reader finds. */
async function readings(directory: string) {
  const [disk, batches] = [new NodeAuditDisk(directory), [] as string[]];
  const [reader, positions] = [new StreamReader(disk), new Map()];
  for (let idle = 0; idle < 2; ) {
    const batch = await reader.next(positions);
    idle = batch === undefined ? idle + 1 : 0;
    if (batch !== undefined) positions.set(batch.stream, batch.position);
    batches.push(Buffer.from(batch?.bytes ?? []).toString());
  }
  return {
    delivered: lineHash(Buffer.from(batches.join(""))),
    indexed: searchStreams(disk, QUERY, { indexKey }),
    unindexed: searchStreams(disk, QUERY),
    offline: await searchFiles([directory], QUERY),
    verified: verifyStream(directory),
    read: (await Array.fromAsync(readRecords(directory))).map(({ seq }) => seq).join(),
    changedMs: Math.round(disk.stat(FIRST)?.changedMs ?? 0),
  };
}

describe("a compressed segment", () => {
  it("has any content again, in frames that Zstandard reads", () => {
    const lengths = fc.array(fc.constantFrom(0, 1, 3000, BLOCK_BYTES - 1, BLOCK_BYTES, 600_000), { maxLength: 5 });
    const property = fc.property(lengths, (sizes) => {
      const content = Buffer.from(sizes.map((size, i) => String(i).repeat(size)).join("\n"));
      const parts = [...compressed((at, length) => content.subarray(at, at + length))];
      const file = Buffer.concat(parts);
      const read = (at: number, length: number) => file.subarray(at, at + length);
      const lines = framesOf(read, file.length)?.map((frame) => linesOf(read, frame) ?? Buffer.from("damaged"));
      expect(lines && Buffer.concat(lines).equals(content)).toBe(true);
      expect(Buffer.concat(parts.slice(0, -1).map((frame) => zstdDecompressSync(frame))).equals(content)).toBe(true);
    });
    fc.assert(property, { seed: 1, numRuns: 30 });
  });

  it("is the same for every reader, keeps its index, and counts with its size on the disk", async () => {
    const { directory, disk, compress, files } = filled();
    indexSegments(disk, indexKey);
    const [before, index] = [await readings(directory), readIndex(disk, FIRST, indexKey)];
    expect([before.indexed.requests.length, before.verified.records, index?.length]).toEqual([13, 1202, 3]);
    compress();
    expect(files()).toEqual([`${FIRST}.index`, `${FIRST}.zst`, `${SECOND}.index`, `${SECOND}.zst`, OPEN]);
    expect(await readings(directory)).toEqual(before);
    expect(readIndex(disk, FIRST, indexKey)).toEqual(index);
    expect(verifyStream(join(directory, `${FIRST}.zst`)).records).toBe(RECORDS);

    const parts = { disk, clock: new VirtualTime(), consumers: [], record: () => {} };
    const cut = (maxBytes: number) => enforceRetention({ maxBytes, maxAgeMs: 1e15 }, parts).cutUntilMs;
    expect([cut(BLOCK_BYTES), coveredSinceMs(disk)]).toEqual([0, START_MS]);
    expect([cut(10_000), coveredSinceMs(disk)]).toEqual([START_MS + 1_200_000, START_MS + 1_200_000]);
    expect(files().filter((name) => !name.endsWith(".index"))).toEqual([OPEN]);
  });

  it("loses nothing if the disk fails at any step, and the next run completes it", async () => {
    const { directory, compress, files } = filled();
    const before = await readings(directory);
    const failing = () => {
      throw new Error("ENOSPC");
    };
    const steps = [["writeFileSync"], ["fsyncSync"], ["renameSync"], ["rmSync"], ["fsyncSync", "rmSync"]] as const;
    for (const step of steps) {
      // With a failing removal, the files stay as a crash leaves them.
      expect(() => replacing(step, failing, () => compress([FIRST]))).toThrow("ENOSPC");
      expect(await readings(directory)).toEqual(before);
    }
    expect(files().filter((name) => name.startsWith(FIRST))).toHaveLength(3);
    expect(() =>
      replacing(
        ["writeFileSync"],
        () => {},
        () => compress([FIRST]),
      ),
    ).toThrow("is damaged");
    compress([FIRST]);
    expect(files()).toEqual([`${FIRST}.zst`, SECOND, OPEN]);
    expect(await readings(directory)).toEqual(before);
  });

  it("does not return if retention deletes it during its compression", () => {
    const { disk, compress, files } = filled();
    replacing(
      ["fsyncSync"],
      () => disk.remove(FIRST),
      () => compress([FIRST]),
    );
    expect(files()).toEqual([SECOND, OPEN]);
  });

  it("does not return if retention deletes it just before the compressed file appears", () => {
    const [{ disk, compress, files }, rename] = [filled(), fs.renameSync];
    const late = (...paths: unknown[]) => {
      disk.remove(FIRST);
      rename(String(paths[0]), String(paths[1]));
    };
    replacing(["renameSync"], late, () => compress([FIRST]));
    expect(files()).toEqual([SECOND, OPEN]);
  });

  it("is read once by a program that follows the directory", async () => {
    const { directory, compress } = filled();
    const seqs: number[] = [];
    for await (const { seq } of readRecords(directory, { follow: true })) {
      seqs.push(seq);
      if (seq === 1) compress();
      if (seq === 1202) recoverStreams(new NodeAuditDisk(directory), new VirtualTime());
      if (seq === 1203) break;
    }
    expect(seqs).toEqual(Array.from({ length: 1203 }, (_, i) => i + 1));
  });

  it.each([
    ["a frame", 1000],
    ["its table", -2],
  ])("with damage in %s is a gap of a search, and does not stop a start", (_, at) => {
    const { directory, disk, compress } = filled();
    compress([SECOND]);
    const path = join(directory, `${SECOND}.zst`);
    const file = fs.readFileSync(path);
    fs.writeFileSync(path, file.with(at, (file.at(at) ?? 0) ^ 1));
    indexSegments(disk, indexKey);
    expect(searchStreams(disk, QUERY, { indexKey }).gaps).toMatchObject([
      { message: `a part of ${SECOND} is damaged` },
    ]);
    if (at < 0) expect(() => verifyStream(directory)).toThrow("is damaged");
    else expect(verifyStream(directory).problems.map(({ kind }) => kind)).toContain("unreadable");
    disk.remove(OPEN);
    const stored = fs.readFileSync(path);
    expect(recoverStreams(disk, new VirtualTime())).toHaveLength(1);
    expect(recoverStreams(disk, new VirtualTime())).toEqual([]);
    expect(fs.readFileSync(path).equals(stored)).toBe(true);
  });
});

describe("searches for one client in segments without an index", () => {
  const record = (seconds: number, type: string, name: string, path: string) => {
    const time = new Date(START_MS + seconds * 1000).toISOString();
    const request = { id: `r${seconds}`, operation: "read", path };
    return `${JSON.stringify({ time, type, auth: { display_name: name }, request, seq: 1 })}\n`;
  };
  const ask = (client: string, path = "*") => ({ ...EVERY_REQUEST, client, path, limit: 1000 });

  it("read the blocks without that client only once, and find what a first search does", () => {
    const { directory, disk, compress } = filled();
    fs.appendFileSync(join(directory, FIRST), record(600, "response", "ann", "s/first"));
    fs.appendFileSync(join(directory, SECOND), record(1200, "response", "bob", "s/second"));
    compress([FIRST]);
    const [absence, reads] = [newAbsence(), vi.spyOn(disk, "read")];
    const search = (query: ReturnType<typeof ask>) => {
      const expected = searchStreams(disk, query);
      reads.mockClear();
      expect(searchStreams(disk, query, { absence })).toEqual(expected);
      const blocks = reads.mock.calls.filter(([name, , length]) => name !== OPEN && length >= BLOCK_BYTES);
      return [expected.requests.map(({ path }) => path).join(), blocks.length];
    };
    expect(search(ask("ann", "s/other"))).toEqual(["", 6]);
    expect(search(ask("ann"))).toEqual(["s/first", 1]);
    fs.writeFileSync(join(directory, SECOND), record(601, "response", "ann", "s/changed"), { flag: "r+" });
    expect(search(ask("ann"))).toEqual(["s/first,s/changed", 4]);
    expect(search(ask("bob"))).toEqual(["s/second", 6]);
  });

  it("each report a count of refused requests, and damage", () => {
    const { directory, disk, compress } = filled();
    const count = { time: new Date(START_MS + 600_000).toISOString(), type: "refused", count: 9, errors: {}, seq: 1 };
    fs.appendFileSync(join(directory, FIRST), `${JSON.stringify(count)}\n`);
    compress([SECOND]);
    fs.writeFileSync(join(directory, `${SECOND}.zst`), "damage", { flag: "r+" });
    const absence = newAbsence();
    const gaps = () => searchStreams(disk, ask("ann"), { absence }).gaps.map(({ kind }) => kind);
    expect([gaps(), gaps()]).toEqual([
      ["counted", "missing"],
      ["counted", "missing"],
    ]);
  });
});

describe("compression", () => {
  it("waits until a segment has settled, the disk has room, the node is unsealed and the cluster is upgraded", async () => {
    const { directory, disk } = filled();
    expect(compressibleSegments(disk, START_MS + 1_200_000)).toEqual([FIRST]);
    expect(compressibleSegments(new NodeAuditDisk(directory), START_MS + DAY_MS)).toEqual([FIRST, SECOND]);
    vi.spyOn(disk, "level").mockReturnValueOnce({ freeBytes: 1000, lowBytes: 0 });
    expect(compressibleSegments(disk, START_MS + DAY_MS)).toEqual([SECOND]);

    const [timers, keys] = [new VirtualTime(), { sealed: true }];
    vi.spyOn(timers, "wallMs").mockReturnValue(START_MS + DAY_MS);
    vi.spyOn(disk, "listAside").mockImplementation(async () => disk.list());
    const compress = vi.fn(async (_names: readonly string[]) => compress.mock.calls.length > 1);
    const keeper = new IndexKeeper({
      disk,
      timers,
      clock: timers,
      keys,
      compress,
      index: async () => {},
      logger: silentLogger,
    });
    const calls = [];
    for (let i = 0; i < 4; i++) {
      timers.advance(15_000);
      await new Promise(setImmediate);
      calls.push(compress.mock.calls.length);
      keys.sealed = false;
    }
    keeper.close();
    expect(calls).toEqual([0, 1, 2, 2]);
  });
});

describe("a history that the size limit has cut", () => {
  it("is a condition until it is long enough or the limit is raised, also after a restart", () => {
    const [{ disk }, clock] = [filled(), new VirtualTime()];
    const start = (maxBytes: number, maxAgeMs = 30 * DAY_MS) => {
      const metrics = new MetricsRegistry();
      const watch = new HistoryWatch({ maxBytes, maxAgeMs }, { disk, clock, metrics });
      return { watch, days: () => JSON.stringify(metrics.snapshot()).match(/cover ([^"]*)/)?.[1] };
    };
    clock.advance(10 * DAY_MS);
    const { watch, days } = start(100);
    expect(days()).toBeUndefined();
    for (const ago of [3, 2.5]) watch.passed(clock.wallMs() - ago * DAY_MS);
    expect([days(), start(100).days(), start(101).days(), start(100, DAY_MS).days()]).toEqual([
      "2.5 of 30 days",
      "2.5 of 30 days",
      undefined,
      undefined,
    ]);
    expect(disk.list().filter((name) => name.startsWith("size-cut-"))).toHaveLength(1);
    clock.advance(28 * DAY_MS);
    watch.passed(0);
    expect(days()).toBeUndefined();
  });
});
