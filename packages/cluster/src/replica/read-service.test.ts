import { describe, expect, it } from "vitest";
import { MAX_READ_ROUNDS, ReadService } from "./read-service.ts";

const request = (id: number, isFallback = false) => ({ worker: 1, id, isFallback });

/** A service with `count` unanswered rounds, numbered from 100, with one request each, numbered from 0. */
function withRounds(count: number): ReadService {
  const reads = new ReadService({ firstContext: 100, retryMs: 50 });
  for (let i = 0; i < count; i++) {
    reads.request(request(i));
    reads.retryOld(50 * i);
    expect(reads.next(50 * i)).toBe(100 + i);
  }
  return reads;
}

describe("ReadService", () => {
  it("requests one read index for all waiting reads, one round at a time", () => {
    const reads = new ReadService({ firstContext: 100, retryMs: 50 });
    reads.request(request(1));
    reads.request(request(2));
    expect(reads.next(0)).toBe(100);
    reads.request(request(3));
    reads.request(request(4));
    expect(reads.next(0)).toBeUndefined();
    expect(reads.resolve(100, 0)).toEqual([request(1), request(2)]);
    expect(reads.next(0)).toBe(101);
    expect(reads.resolve(101, 0)).toEqual([request(3), request(4)]);
    expect(reads.next(0)).toBeUndefined();
  });

  it("repeats an unanswered round with a new number, and takes the answer to either", () => {
    for (const answered of [100, 101]) {
      const reads = withRounds(1);
      reads.retryOld(49);
      expect(reads.next(49)).toBeUndefined();
      reads.retryOld(50);
      expect(reads.next(50)).toBe(101);
      expect(reads.next(50)).toBeUndefined();
      reads.retryOld(99);
      expect(reads.next(99)).toBeUndefined();
      expect(reads.resolve(answered, 0)).toEqual([request(0)]);
      expect(reads.isWaiting).toBe(false);
    }
  });

  it("confirms with an answer its own round and all older ones, never a newer one", () => {
    const reads = withRounds(3);
    expect(reads.resolve(101, 0)).toEqual([request(0), request(1)]);
    expect(reads.resolve(100, 0)).toEqual([]);
    expect(reads.resolve(101, 0)).toEqual([]);
    expect(reads.isWaiting).toBe(true);
    expect(reads.resolve(102, 0)).toEqual([request(2)]);
  });

  it("lets no read wait for a repetition that has become needless, nor share its answer", () => {
    const reads = withRounds(1);
    reads.retryOld(50);
    reads.next(50);
    reads.resolve(100, 0);
    reads.request(request(1));
    expect(reads.next(51)).toBe(102);
    expect(reads.resolve(101, 0)).toEqual([]);
  });

  it("takes the grant of a lease for the rounds before it, and no answer to another run of the node", () => {
    const reads = withRounds(1);
    expect(reads.resolve(99, 0)).toEqual([]);
    expect(reads.resolve(101, 0)).toEqual([]);
    expect(reads.resolve(reads.newContext(), 0)).toEqual([request(0)]);
  });

  it("keeps a limited number of rounds, the oldest among them, and loses no request", () => {
    const count = MAX_READ_ROUNDS + 10;
    const reads = withRounds(count);
    const all = Array.from({ length: count }, (_, id) => request(id));
    expect(reads.resolve(100, 0)).toEqual(all.slice(0, 1));
    expect(reads.resolve(100 + count - 2, 0)).toEqual(all.slice(1, MAX_READ_ROUNDS - 1));
    expect(reads.resolve(100 + count - 1, 0)).toEqual(all.slice(MAX_READ_ROUNDS - 1));
  });

  it("asks a new leader at once, and ignores the answers of the old one", () => {
    const reads = withRounds(2);
    reads.retryAll();
    expect(reads.next(50)).toBe(102);
    expect(reads.resolve(101, 0)).toEqual([]);
    expect(reads.resolve(102, 0)).toEqual([request(0), request(1)]);
  });

  it("does not respond to a worker that has ended", () => {
    const reads = new ReadService({ firstContext: 100, retryMs: 50 });
    reads.request(request(1));
    reads.next(0);
    reads.removeWorker(1);
    expect(reads.isWaiting).toBe(false);
    expect(reads.resolve(100, 0)).toEqual([]);
  });
});

/** Runs a lone round from `atMs` that takes `tookMs`. */
function measure(reads: ReadService, atMs: number, tookMs: number): ReadService {
  reads.request(request(0));
  expect(reads.resolve(reads.next(atMs) ?? 0, atMs + tookMs)).toEqual([request(0)]);
  return reads;
}

const unmeasured = () => new ReadService({ firstContext: 100, retryMs: 500 });
const measured = (tookMs: number) => measure(unmeasured(), 0, tookMs);

/** Returns how long a read waits for its round if another has just begun. Both rounds then end without a measurement. */
function gapAt(reads: ReadService, atMs: number): number {
  reads.request(request(1));
  reads.next(atMs);
  reads.request(request(2));
  const gapMs = reads.deadlineMs - atMs;
  reads.removeWorker(1);
  return gapMs;
}

describe("rounds of reads at a distance", () => {
  it("overlap, and each confirms only the reads that arrived before it began", () => {
    const reads = measured(64);
    reads.request(request(1));
    expect(reads.next(100)).toBe(101);
    reads.request(request(2));
    expect(reads.next(103)).toBeUndefined();
    expect(reads.next(104)).toBe(102);
    reads.request(request(3));
    expect(reads.resolve(101, 164)).toEqual([request(1)]);
    expect(reads.resolve(102, 168)).toEqual([request(2)]);
    expect(reads.next(168)).toBe(103);
  });

  it("do not overlap for fallbacks alone, which share the next round", () => {
    const reads = measured(64);
    reads.request(request(1, true));
    expect(reads.next(100)).toBe(101);
    reads.request(request(2, true));
    expect(reads.deadlineMs).toBe(Number.POSITIVE_INFINITY);
    expect(reads.next(150)).toBeUndefined();
    reads.resolve(101, 164);
    expect(reads.next(164)).toBe(102);
    reads.request(request(3, true));
    reads.request(request(4));
    expect(reads.next(168)).toBe(103);
    expect(reads.resolve(103, 232)).toEqual([request(2, true), request(3, true), request(4)]);
  });

  it("need no turn, and send nothing, while no read waits", () => {
    const reads = measured(64);
    reads.request(request(1));
    reads.next(100);
    expect([reads.deadlineMs, reads.next(150)]).toEqual([Infinity, undefined]);
  });

  it.each([
    [3.9, Infinity],
    [4, 2],
    [32, 2],
    [160, 10],
  ])("that take %d ms begin at least %d ms apart", (tookMs, gapMs) => {
    expect(gapAt(measured(tookMs), 200)).toBe(gapMs);
  });

  it("do not overlap on a busy machine, where a round is fast now and then", () => {
    const reads = measured(1);
    for (let atMs = 100; atMs < 5_000; atMs += 100) {
      measure(reads, atMs, atMs % 500 === 0 ? 1 : 80);
      expect(gapAt(reads, atMs + 90)).toBe(Infinity);
    }
  });

  it("begin to overlap within a second after the distance has grown, and stop at the first fast one", () => {
    const reads = measured(1);
    for (let atMs = 100; atMs <= 1_000; atMs += 100) measure(reads, atMs, 64);
    expect(gapAt(reads, 1_100)).toBe(4);
    expect(gapAt(measure(reads, 1_200, 1), 1_300)).toBe(Infinity);
  });

  it("do not overlap before the distance to the present leader is measured", () => {
    expect(gapAt(unmeasured(), 0)).toBe(Infinity);
    const reads = measured(64);
    reads.retryAll();
    expect(gapAt(reads, 100)).toBe(Infinity);
  });

  it("are not measured by the answer to a repetition", () => {
    const reads = unmeasured();
    reads.request(request(1));
    reads.next(0);
    reads.retryOld(500);
    expect(reads.resolve(reads.next(500) ?? 0, 501)).toEqual([request(1)]);
    expect(gapAt(reads, 600)).toBe(Infinity);
  });

  it("wait for an answer when their limit is reached", () => {
    const reads = measured(64);
    for (let i = 1; i <= MAX_READ_ROUNDS; i++) {
      reads.request(request(i));
      expect(reads.next(100 + 4 * i)).toBe(100 + i);
    }
    reads.request(request(0));
    expect([reads.deadlineMs, reads.next(400)]).toEqual([Infinity, undefined]);
    reads.resolve(101, 400);
    expect(reads.next(400)).toBe(101 + MAX_READ_ROUNDS);
  });
});
