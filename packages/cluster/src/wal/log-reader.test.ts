import { hash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Entry, type HardState, toIndex, toNodeId, toTerm } from "@strongroom/raft";
import { SeededRandom } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { openInlineWal } from "./inline-wal.ts";
import { readCommitted } from "./log-reader.ts";
import { NodeWalDisk } from "./node-wal-disk.ts";
import { createWal, recoverWal } from "./recovery.ts";
import { SEGMENT_BYTES, segmentName } from "./segment.ts";
import { MemoryWalDisk } from "./testing/memory-wal-disk.ts";
import type { WalHandle } from "./types.ts";

const identity = { nodeId: toNodeId(7), clusterId: new Uint8Array(0) };

interface Written {
  readonly disk: MemoryWalDisk;
  readonly wal: WalHandle;
  /** The final version of each entry, and the number of committed ones. */
  readonly entries: Entry[];
  commit: number;
}

/** Appends, overwritten suffixes and commits, over segments of half a kilobyte. */
function write(seed: number, groups: number): Written {
  const random = new SeededRandom(seed);
  const disk = new MemoryWalDisk();
  const contents = createWal(disk, identity, { segmentBytes: 512 });
  const events = {
    onSynced: () => {},
    onFatal: (error: Error) => {
      throw error;
    },
  };
  const options = { segmentBytes: 512, preparationBytes: 64, schedule: (turn: () => void) => turn() };
  const wal = openInlineWal(contents, options, { disk, events });
  const written: Written = { disk, wal, entries: [], commit: 0 };
  let term = 1;
  for (let token = 1; token <= groups; token++) {
    if (random.below(4) === 0) term++;
    const keep = Math.max(written.commit, written.entries.length - random.below(4));
    written.entries.length = keep;
    const count = random.below(4);
    const fresh = Array.from({ length: count }, (_, i): Entry => {
      const data = random.bytes(random.below(90));
      return { index: toIndex(keep + 1 + i), term: toTerm(term), type: "EntryNormal", data };
    });
    if (count === 0) continue;
    written.entries.push(...fresh);
    written.commit += random.below(written.entries.length - written.commit + 1);
    const hardState: HardState = { term: toTerm(term), vote: toNodeId(0), commit: toIndex(written.commit) };
    wal.append({ token, hardState, entries: fresh });
  }
  return written;
}

describe("a log that is read while it is written", () => {
  it("returns the final version of every committed entry, for any range", () => {
    fc.assert(
      fc.property(fc.nat(), fc.nat(1000), fc.nat(1000), (seed, a, b) => {
        const { disk, entries, commit } = write(seed, 40);
        const from = 1 + (a % Math.max(1, commit));
        const to = Math.min(commit, from + (b % Math.max(1, commit)));
        expect([...readCommitted(disk, { from, to })]).toEqual(entries.slice(from - 1, to));
      }),
      { numRuns: 200 },
    );
  });

  it("reads records of any size from a file, and little of the zeros after them", () => {
    const directory = mkdtempSync(join(tmpdir(), "strongroom-wal-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const disk = new NodeWalDisk(directory);
    const events = { onSynced: () => {}, onFatal: (error: Error) => expect.unreachable(error.message) };
    const wal = openInlineWal(createWal(disk, identity), { schedule: (turn) => turn() }, { disk, events });
    const entries = [10, 200_000, 100_000, 700_000, 0, 300_000].map((length, at): Entry => {
      const data = new Uint8Array(length).fill(at, 0, length / 2);
      return { index: toIndex(at + 1), term: toTerm(1), type: "EntryNormal", data };
    });
    for (const entry of entries) {
      const hardState = { term: toTerm(1), vote: toNodeId(1), commit: toIndex(0) };
      wal.append({ token: entry.index, entries: [entry], hardState });
    }
    const reads = vi.spyOn(disk, "read");
    const hashed = (list: Iterable<Entry>) =>
      Array.from(list, (each) => ({ ...each, data: hash("sha256", each.data) }));
    expect(hashed(readCommitted(disk, { from: 1, to: entries.length }))).toEqual(hashed(entries));
    expect(reads.mock.results.reduce((sum, { value }) => sum + value.length, 0)).toBeLessThan(SEGMENT_BYTES / 4);
    const recovered = recoverWal(disk);
    expect(recovered.status === "ok" && hashed(recovered.entries)).toEqual(hashed(entries));
    disk.close();
  });

  it("ends at a missing segment or broken record, and never returns anything wrong", () => {
    const { disk, entries, commit } = write(3, 120);
    expect(commit).toBeGreaterThan(60);
    disk.remove(segmentName(1));
    expect([...readCommitted(disk, { from: 1, to: commit })][0]?.index).not.toBe(1);
    const broken = write(3, 120).disk;
    broken.corrupt(segmentName(4), (bytes) => bytes.fill(0x55, 200, 210));
    const read = [...readCommitted(broken, { from: 1, to: commit })];
    expect(read.length).toBeLessThan(commit);
    expect(read).toEqual(entries.slice(0, read.length));
  });
});
