import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createWal, recoverWal } from "./recovery.ts";
import {
  copyOf,
  endOf,
  entry,
  hardState,
  identity,
  keyOf,
  type Model,
  openInline,
  recovered,
  SEGMENT_BYTES,
  seen,
  segmentsOf,
  written,
} from "./testing/log-model.ts";
import { MemoryWalDisk } from "./testing/memory-wal-disk.ts";

describe("a damaged log", () => {
  it("is an earlier state if its last segment is truncated, and reported as damaged if another one is", () => {
    fc.assert(
      fc.property(fc.nat(), fc.integer({ min: 6, max: 16 }), (seed, count) => {
        const { disk, models } = written(seed, count);
        const names = segmentsOf(disk);
        const known = new Set(models.map(keyOf));
        for (const [at, name] of names.entries()) {
          const last = at === names.length - 1;
          const { length: whole } = disk.read(name);
          // Every length where it matters, and a sample of those that only cut zeros or an unneeded segment.
          for (let length = 0; length <= whole; length += last ? 1 : 37) {
            const copy = copyOf(disk);
            copy.corrupt(name, (bytes) => bytes.fill(0, length));
            const lost = Buffer.compare(copy.read(name), disk.read(name)) !== 0;
            const recovery = recoverWal(copy);
            if (!last && lost) expect(recovery.status).toBe("damaged");
            // A crash never leaves a segment without its head.
            else if (recovery.status === "damaged") expect(recovery.reason).toMatch(/head/);
            else expect(recovery.status === "ok" && known.has(keyOf(seen(recovery)))).toBe(true);
          }
        }
      }),
      { numRuns: 8 },
    );
  });

  it("is detected for every flipped bit, except behind what the second-to-last record confirms", () => {
    const { disk, models } = written(5, 14);
    const names = segmentsOf(disk);
    expect(names.length).toBeGreaterThan(2);
    const check = flipChecker(disk, models);
    for (const name of names) {
      const bits = disk.read(name).length * 8;
      for (let bit = 0; bit < bits; bit++) check(name, bit);
    }
  });

  it("is detected for flipped bits in any log", () => {
    fc.assert(
      fc.property(
        fc.nat(),
        fc.integer({ min: 3, max: 40 }),
        fc.array(fc.nat(), { minLength: 40 }),
        (seed, count, draws) => {
          const { disk, models } = written(seed, count);
          const names = segmentsOf(disk);
          const check = flipChecker(disk, models);
          for (const draw of draws) {
            const name = names[draw % names.length] as string;
            check(name, draw % (disk.read(name).length * 8));
          }
        },
      ),
      { numRuns: 40 },
    );
  });

  it("is reported as damaged in every group except the last, if each was synced separately", () => {
    const disk = new MemoryWalDisk();
    const wal = openInline(disk, createWal(disk, identity, { segmentBytes: SEGMENT_BYTES }));
    const ends: { name: string; used: number }[] = [];
    for (let index = 1; index <= 30; index++) {
      wal.append({ token: index, entries: [entry(index, 1)], hardState: hardState(1, 0, 0) });
      ends.push(endOf(recovered(copyOf(disk))));
    }
    const statuses = ends.map(({ name, used }) => {
      const copy = copyOf(disk);
      copy.corrupt(name, (bytes) => {
        bytes[used - 20] = (bytes[used - 20] as number) ^ 1;
      });
      return recoverWal(copy).status;
    });
    // Each record confirms all that was written before it; no record confirms the last one.
    expect(statuses.slice(0, -1)).toEqual(Array.from({ length: 29 }, () => "damaged"));
    expect(statuses.at(-1)).toBe("ok");
  });

  it("is reported if a segment is from another log with the same indexes and terms", () => {
    const logOf = (byte: number): MemoryWalDisk => {
      const disk = new MemoryWalDisk();
      const wal = openInline(disk, createWal(disk, identity, { segmentBytes: SEGMENT_BYTES }));
      for (let index = 1; segmentsOf(disk).length < 2; index++) {
        const entries = [{ ...entry(index, 1), data: Uint8Array.of(byte) }];
        wal.append({ token: index, entries, hardState: hardState(1, 0, 0) });
      }
      return disk;
    };
    const [disk, other] = [logOf(1), logOf(2)];
    const first = segmentsOf(disk)[0] as string;
    disk.corrupt(first, (bytes) => bytes.set(other.read(first)));
    expect(recoverWal(disk)).toMatchObject({ status: "damaged", reason: expect.stringMatching(/does not continue/) });
  });

  it("is reported if a segment is missing", () => {
    const { disk } = written(3, 40);
    const names = disk
      .list()
      .filter((file) => file.endsWith(".wal"))
      .sort();
    expect(names.length).toBeGreaterThan(2);
    disk.remove(names[1] as string);
    expect(recoverWal(disk)).toMatchObject({ status: "damaged", reason: expect.stringMatching(/is missing/) });
  });
});

/**
 * Checks a log with one wrong bit: it is reported as damaged, or is an earlier state that lacks nothing which a record
 * confirms.
 */
function flipChecker(disk: MemoryWalDisk, models: readonly Model[]): (name: string, bit: number) => void {
  const synced = syncedPositions(disk);
  const known = new Set(models.map(keyOf));
  const copy = copyOf(disk);
  return (name, bit) => {
    const flip = (bytes: Uint8Array): void => {
      bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7));
    };
    copy.corrupt(name, flip);
    const recovery = recoverWal(copy);
    if (recovery.status === "ok") {
      expect(known.has(keyOf(seen(recovery)))).toBe(true);
      expect(recovery.resume.position).toBeGreaterThanOrEqual(synced);
      // Recovery has removed what it took for a torn tail.
      copy.write(name, 0, disk.read(name));
    } else {
      expect(recovery.status).toBe("damaged");
      copy.corrupt(name, flip);
    }
  };
}

/** The highest position that any record calls synced: a single fault must not lose anything below it. */
function syncedPositions(disk: MemoryWalDisk): number {
  const contents = recovered(copyOf(disk));
  const copy = copyOf(disk);
  const bytes = copy.read(endOf(contents).name);
  let synced = 0;
  const view = new DataView(bytes.buffer);
  for (let at = 0; at < contents.resume.usedBytes; at += 32 + Math.ceil(view.getUint32(at + 8) / 8) * 8) {
    // If the last record is lost, so is its own confirmation; only those of earlier records count.
    const next = at + 32 + Math.ceil(view.getUint32(at + 8) / 8) * 8;
    if (next < contents.resume.usedBytes) synced = Number(view.getBigUint64(at + 24));
  }
  return synced;
}
