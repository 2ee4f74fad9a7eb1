import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import type { ControlEvent } from "../stream/control-record.ts";
import { StreamWriter } from "../stream/stream-writer.ts";
import { MemoryAuditDisk } from "../testing/memory-disk.ts";
import { RecordRoom } from "./record-room.ts";
import { enforceRetention, type RetentionConsumer } from "./retention.ts";

const MIB = 1024 * 1024;
const SEGMENT = 10_000;
const LOW = 8 * SEGMENT;

const deviceWith = (segments: number): RetentionConsumer => ({
  hasConsumed: ({ segment }) => segment <= segments,
  settledSeq: () => segments,
  status: () => ({ path: "file/" }),
});

/** A disk with 20 segments of slightly more than `SEGMENT` bytes. */
function open(consumers: readonly RetentionConsumer[] = []) {
  const [disk, clock, metrics] = [new MemoryAuditDisk(), new VirtualTime(), new MetricsRegistry()];
  const options = { node: "n", worker: "w", segmentBytes: SEGMENT, segmentAgeMs: 1e9 };
  const writer = new StreamWriter(options, { disk, clock, entropy: new SeededRandom(1) });
  for (let i = 0; i < 20; i++) {
    writer.add(`{"time":"${writer.time()}","fill":"${"x".repeat(SEGMENT)}"`);
    writer.flush();
  }
  disk.lowBytes = LOW;
  const room = new RecordRoom({ disk, clock, metrics, logger: silentLogger });
  const events: ControlEvent[] = [];
  const parts = {
    disk,
    clock,
    consumers,
    record: (event: ControlEvent) => events.push(event),
    room: room.limits.bind(room),
  };
  /** Runs a pass on a disk with so many free bytes, and returns the number of segments. */
  const passWith = (freeBytes: number): number => {
    disk.freeBytes = freeBytes;
    room.look();
    room.deleted(enforceRetention({ maxBytes: 1e9, maxAgeMs: 1e15 }, parts).earlyBytes);
    return disk.list().filter((name) => name.endsWith(".jsonl")).length;
  };
  return { disk, clock, events, passWith, isOpen: () => metrics.snapshot().conditions?.[0]?.subjects.length === 1 };
}

describe("audit records on a disk with little room", () => {
  it("go early to leave half as much again as min_free_bytes, and a condition stays until there is a margin", () => {
    const { passWith, isOpen } = open();
    expect([passWith(1.5 * LOW), isOpen()]).toEqual([20, false]);
    expect([passWith(1.5 * LOW - 2.5 * SEGMENT), isOpen()]).toEqual([17, true]);
    expect([passWith(1.75 * LOW), isOpen()]).toEqual([17, true]);
    expect([passWith(1.9 * LOW), isOpen()]).toEqual([17, false]);
  });

  it("keep their condition through a restart, until there is a margin", () => {
    const { disk, clock, passWith } = open();
    for (const segments of [0.5, 2.5]) passWith(1.5 * LOW - segments * SEGMENT);
    const restartWith = (share: number) => {
      const metrics = new MetricsRegistry();
      disk.freeBytes = share * LOW;
      new RecordRoom({ disk, clock, metrics, logger: silentLogger }).look();
      return metrics.snapshot().conditions?.[0]?.subjects.length;
    };
    expect([1.6, 1.75, 1.9, 1.6].map(restartWith)).toEqual([1, 1, 0, 0]);
  });

  it("go sooner if all devices have them, and the others only with a record of the loss", () => {
    const { passWith, events } = open([deviceWith(3)]);
    expect(passWith(2.5 * LOW)).toBe(20);
    expect([passWith(1.6 * LOW), events]).toEqual([17, []]);
    expect(passWith(1.5 * LOW - 1)).toBe(16);
    expect(events).toMatchObject([{ event: "dropped", devices: ["file/"] }]);
  });

  it("keep a quarter of min_free_bytes however full the disk is", () => {
    const { disk, passWith } = open();
    disk.lowBytes = 22 * SEGMENT;
    expect(passWith(0)).toBe(5);
  });

  it("do not go on and on while the file system is slow to show the freed space", () => {
    const { disk, clock, passWith } = open();
    disk.remove = (name) => void disk.files.delete(name);
    const passes = [0, 10_000, 19_000, 1_000].map((ms) => {
      clock.advance(ms);
      return passWith(1.5 * LOW - 1);
    });
    expect(passes).toEqual([19, 19, 19, 18]);
  });

  it.each([
    [2.5, 1],
    [2, 3],
    [1, 6],
  ])("are written in shorter segments, with %d times min_free_bytes free", (share, segments) => {
    const disk = new MemoryAuditDisk();
    const options = { node: "n", worker: "w", segmentBytes: 64 * MIB, segmentAgeMs: 1e9 };
    const writer = new StreamWriter(options, { disk, clock: new VirtualTime(), entropy: new SeededRandom(1) });
    disk.level = () => ({ lowBytes: 32 * MIB, freeBytes: share * 32 * MIB });
    for (let i = 0; i < 6; i++) {
      writer.add(`{"fill":"${"x".repeat(MIB)}"`);
      writer.flush();
    }
    expect(disk.files.size).toBe(segments);
  });
});
