import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MemoryStore } from "../testing/memory-store.ts";
import { CLUSTER_ID, ModelLog } from "../testing/model-log.ts";
import { NEVER } from "../testing/store-suite.ts";
import { FileDamagedError } from "../timelines/signed-file.ts";
import { listRuns } from "./restore-window.ts";
import { decodeSegment } from "./segment.ts";
import { ArchiveBrokenError, readSegments } from "./segment-reader.ts";

const LAST = 30;
const log = new ModelLog().append(LAST);
const range = fc
  .tuple(fc.integer({ min: 1, max: LAST }), fc.nat(9))
  .map(([first, more]) => ({ first, last: Math.min(LAST, first + more) }));

function spoiled({ first, last }: { first: number; last: number }, fault: string): [string, Uint8Array] {
  const [name, file] = log.segment(first, last, fault === "foreign" ? new Uint8Array(16) : CLUSTER_ID);
  if (fault === "renamed") return [name, log.segment(first === 1 ? 2 : 1, LAST)[1]];
  return [name, fault === "cut" ? file.subarray(0, -9) : file];
}

describe("decodeSegment", () => {
  it("refuses a file with any changed bit, and any part of a file", () => {
    const [, file] = log.segment(2, 4);
    expect(decodeSegment(file)).toMatchObject({
      before: log.at(1),
      after: log.at(4),
      entries: log.entries.slice(1, 4),
    });
    for (const at of file.keys()) {
      expect(() => decodeSegment(file.subarray(0, at))).toThrow(FileDamagedError);
      expect(() => decodeSegment(file.with(at, (file[at] ?? 0) ^ (1 << (at % 8))))).toThrow(FileDamagedError);
    }
  });
});

describe("readSegments", () => {
  it("reaches as far as sound segments do, and fails there if the archive has later ones", async () => {
    const stored = fc.record({ range, fault: fc.constantFrom("", "", "", "", "cut", "foreign", "renamed") });
    const archive = fc.uniqueArray(stored, {
      selector: (each) => JSON.stringify(each.range),
      maxLength: 25,
      size: "max",
    });
    await fc.assert(
      fc.asyncProperty(archive, fc.nat(10), async (all, index) => {
        const folder = new MemoryStore({ files: new Map(all.map(({ range, fault }) => spoiled(range, fault))) });
        let expected = index;
        const sound = all.filter(({ fault }) => fault === "").map((each) => each.range);
        while (sound.some(({ first, last }) => first <= expected + 1 && last > expected)) expected++;

        let reached = index;
        let failure: unknown;
        try {
          for await (const { before, after, entries } of readSegments(
            folder,
            { clusterId: CLUSTER_ID, index },
            NEVER,
          )) {
            expect(before.index <= reached && reached < after.index).toBe(true);
            expect(entries).toEqual(log.entries.slice(before.index, after.index));
            reached = after.index;
          }
        } catch (error) {
          failure = error;
        }
        expect(reached).toBe(expected);
        if (all.every((each) => each.range.last <= expected)) expect(failure).toBeUndefined();
        else expect(failure instanceof ArchiveBrokenError && failure.lastGoodIndex).toBe(expected);
      }),
      { seed: 1, numRuns: 100 },
    );
  });

  it("reads only a few segments ahead of its caller", async () => {
    const folder = new MemoryStore();
    for (let index = 1; index <= LAST; index++) folder.state.files.set(...log.segment(index, index));
    let reads = 0;
    folder.state.onCall = (call) => void (call === "read" && reads++);
    for await (const { after } of readSegments(folder, { clusterId: CLUSTER_ID, index: 0 }, NEVER)) {
      expect(reads - after.index).toBeLessThan(8);
    }
    expect(reads).toBe(LAST);
  });
});

describe("the windows of a listing", () => {
  it("come from runs that have exactly the archived entries", async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(range), async (ranges) => {
        const folder = new MemoryStore({ files: new Map(ranges.map(({ first, last }) => log.segment(first, last))) });
        const has = (index: number) => ranges.some(({ first, last }) => first <= index && index <= last);
        const indices = log.entries.map(({ index }) => index).filter(has);
        const runs = await listRuns(folder, NEVER);
        expect(runs.map((run) => run.fromMs / 1000 + 1)).toEqual(indices.filter((index) => !has(index - 1)));
        expect(runs.map((run) => run.toMs / 1000)).toEqual(indices.filter((index) => !has(index + 1)));
      }),
      { seed: 1 },
    );
  });
});
