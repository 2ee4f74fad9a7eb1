import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { StreamWriter } from "./stream/stream-writer.ts";
import { MemoryAuditDisk } from "./testing/memory-disk.ts";
import { verifyStream } from "./verify.ts";

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-verify-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

function lines(count: number, seed = 1): string[] {
  const disk = new MemoryAuditDisk();
  const stream = new StreamWriter(
    { node: "n1", worker: "worker-0", segmentBytes: 1e9, segmentAgeMs: 1e9 },
    { disk, clock: new VirtualTime(), entropy: new SeededRandom(seed) },
  );
  for (let i = 0; i < count; i++) stream.add(`{"time":"2030-01-01T00:00:00.000Z","type":"request","n":${i}`);
  stream.end();
  return [...disk.lines()];
}

function verify(content: readonly string[] | string) {
  const file = join(directory, "audit.log");
  writeFileSync(file, typeof content === "string" ? content : `${content.join("\n")}\n`);
  return verifyStream(file);
}

describe("verifyStream", () => {
  it("finds no problem in unchanged records", () => {
    expect(verify(lines(10))).toMatchObject({
      records: 12,
      problems: [],
      streams: [{ firstSeq: 1, lastSeq: 12, end: "closed" }],
    });
  });

  it("verifies several streams in one file", () => {
    const [a, b] = [lines(5, 1), lines(5, 2)];
    const mixed = a.flatMap((line, i) => [line, b[i] ?? ""]);
    expect(verify(mixed)).toMatchObject({ records: 14, problems: [], streams: [{}, {}] });
  });

  it("accepts a beginning in the middle of a stream, as in a device's file", () => {
    expect(verify(lines(10).slice(5))).toMatchObject({ problems: [], streams: [{ firstSeq: 6, lastSeq: 12 }] });
  });

  it("reports a changed byte at its line", () => {
    const changed = lines(10).map((line, i) => (i === 4 ? line.replace('"n":3', '"n":4') : line));
    expect(verify(changed).problems).toMatchObject([{ line: 6, kind: "broken", seq: 6 }]);
  });

  it("reports a missing line", () => {
    expect(verify(lines(10).filter((_, i) => i !== 4)).problems).toMatchObject([
      { line: 5, kind: "missing", message: "records 5 to 5 are missing" },
    ]);
  });

  it("reports two swapped lines", () => {
    const swapped = lines(10);
    [swapped[4], swapped[5]] = [swapped[5] ?? "", swapped[4] ?? ""];
    expect(verify(swapped).problemCount).toBeGreaterThan(0);
  });

  it("reports an added line", () => {
    const all = lines(10);
    all.splice(5, 0, '{"time":"2030-01-01T00:00:00.000Z","type":"request"}');
    expect(verify(all).problems).toMatchObject([{ line: 6, kind: "unreadable" }]);
    const forged = lines(10);
    forged.splice(5, 0, (forged[4] ?? "").replace('"n":3', '"n":9'));
    expect(verify(forged).problems).toMatchObject([{ line: 6, kind: "order" }]);
  });

  it("counts records that a device received again after a crash, and accepts them", () => {
    const all = lines(10);
    expect(verify([...all.slice(0, 8), ...all.slice(4)])).toMatchObject({ records: 12, repeated: 4, problems: [] });
  });

  it("accepts repeated records that an earlier file contained, but not forged ones", () => {
    const all = lines(10);
    const rotated = all.slice(5);
    expect(verify([...rotated, ...all.slice(2)])).toMatchObject({ records: 10, repeated: 7, problems: [] });
    const forged = (all[4] ?? "").replace('"n":3', '"n":9');
    expect(verify([...rotated, forged, ...rotated]).problems).toMatchObject([
      { kind: "broken", seq: 6, line: 9 },
      { kind: "broken", seq: 6, line: 1 },
    ]);
  });

  it("reports an added record whose number is before the file's first", () => {
    const all = lines(10);
    const added = (at: number) => verify([...all.slice(5), (all[at] ?? "").replace('"n":', '"m":')]).problems;
    expect([added(4), added(2)]).toMatchObject([[{ kind: "broken" }], [{ kind: "missing" }]]);
  });

  it("compares a repeated record with the original, however old that is", () => {
    const [all, logs] = [lines(65_550), mkdtempSync(join(directory, "logs-"))];
    writeFileSync(join(logs, "a"), `${all.join("\n")}\n`);
    writeFileSync(join(logs, "b"), `${all[2]}\n`);
    writeFileSync(join(logs, "c"), `${all[4]?.replace('"n":3', '"n":9')}\n`);
    expect(verifyStream(logs).problems).toMatchObject([{ kind: "broken", seq: 5 }]);
  });

  it("does not pass over a rotated file that it cannot decompress", () => {
    const logs = mkdtempSync(join(directory, "logs-"));
    writeFileSync(join(logs, "audit.log"), `${lines(1).join("\n")}\n`);
    writeFileSync(join(logs, "audit.log.1.zst"), "x");
    expect(() => verifyStream(logs)).toThrow("decompress it first");
  });

  it("distinguishes a torn last line from one that the stream marked after a crash", () => {
    const all = lines(3);
    expect(verify(`${all.join("\n")}\n{"time":"2030`).problems).toMatchObject([{ kind: "torn" }]);
  });

  it("reports a stream without an end as open", () => {
    expect(verify(lines(10).slice(0, -1)).streams).toMatchObject([{ end: "open" }]);
  });

  it("checks several files like one joined file, in any order", () => {
    const all = lines(12);
    const mixed = all.flatMap((line, i) => [line, lines(12, 2)[i] ?? ""]);
    const changed = mixed.map((line) => line.replace('"n":7', '"n":8'));
    fc.assert(
      fc.property(
        fc.constantFrom(mixed, changed),
        fc.array(fc.nat(mixed.length), { maxLength: 4 }),
        fc.nat(3),
        fc.infiniteStream(fc.nat(9)),
        (records, cuts, repeated, order) => {
          const bounds = [0, ...cuts.sort((a, b) => a - b), records.length];
          // As after a crash, each file begins with records that the previous one already has.
          const files = bounds.slice(1).map((end, i) => records.slice(Math.max(0, (bounds[i] ?? 0) - repeated), end));
          const paths = files.map((content, i) => {
            const path = join(directory, `part-${i}`);
            writeFileSync(path, content.map((line) => `${line}\n`).join(""));
            return { path, rank: order.next().value ?? 0 };
          });
          const report = verifyStream(...paths.sort((a, b) => a.rank - b.rank).map(({ path }) => path));
          const joined = verify(records);
          expect([report.records, new Set(report.streams)]).toEqual([joined.records, new Set(joined.streams)]);
          expect(report.problemCount > 0).toBe(joined.problemCount > 0);
        },
      ),
      { seed: 1, numRuns: 50 },
    );
  });

  it("reports a missing file between others, and a file of other records", () => {
    const all = lines(10);
    const part = (name: string, content: readonly string[]): string => {
      writeFileSync(join(directory, name), `${content.join("\n")}\n`);
      return join(directory, name);
    };
    const [first, last] = [part("first", all.slice(0, 4)), part("last", all.slice(8))];
    expect(verifyStream(last, first).problems).toMatchObject([
      { file: last, line: 1, kind: "missing", message: "records 5 to 8 are missing" },
    ]);
    const forged = part("forged", [...all.slice(4, 7), (all[7] ?? "").replace('"n":6', '"n":9')]);
    expect(verifyStream(last, first, forged).problems).toMatchObject([{ file: last, line: 1, kind: "broken", seq: 9 }]);
  });

  it("reports missing streams that a later stream lists as finished", () => {
    const disk = new MemoryAuditDisk();
    for (const seed of [1, 2, 3]) {
      const stream = new StreamWriter(
        { node: "n1", worker: "worker-0", segmentBytes: 1e9, segmentAgeMs: 1e9 },
        { disk, clock: new VirtualTime(), entropy: new SeededRandom(seed) },
      );
      stream.add('{"time":"2030-01-01T00:00:00.000Z","type":"request"');
      stream.end();
    }
    const of = (...numbers: string[]) =>
      verify(disk.lines().filter((line) => numbers.includes(/.*"stream":"(\d+)-/.exec(line)?.[1] ?? "")));
    expect(of("000001", "000002", "000003").absent).toEqual([]);
    expect(of("000001", "000003").absent).toEqual([expect.stringMatching(/^000002-/)]);
    expect(of("000003").absent).toEqual([]);
  });
});
