import { describe, expect, it } from "vitest";
import { MAX_READ_ROUNDS, ReadService } from "./read-service.ts";

const request = (id: number) => ({ worker: 1, id });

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
    expect(reads.resolve(100)).toEqual([request(1), request(2)]);
    expect(reads.next(0)).toBe(101);
    expect(reads.resolve(101)).toEqual([request(3), request(4)]);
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
      expect(reads.resolve(answered)).toEqual([request(0)]);
      expect(reads.isWaiting).toBe(false);
    }
  });

  it("confirms with an answer its own round and all older ones, never a newer one", () => {
    const reads = withRounds(3);
    expect(reads.resolve(101)).toEqual([request(0), request(1)]);
    expect(reads.resolve(100)).toEqual([]);
    expect(reads.resolve(101)).toEqual([]);
    expect(reads.isWaiting).toBe(true);
    expect(reads.resolve(102)).toEqual([request(2)]);
  });

  it("lets no read wait for a repetition that has become needless, nor share its answer", () => {
    const reads = withRounds(1);
    reads.retryOld(50);
    reads.next(50);
    reads.resolve(100);
    reads.request(request(1));
    expect(reads.next(51)).toBe(102);
    expect(reads.resolve(101)).toEqual([]);
  });

  it("takes the grant of a lease for the rounds before it, and no answer to another run of the node", () => {
    const reads = withRounds(1);
    expect(reads.resolve(99)).toEqual([]);
    expect(reads.resolve(101)).toEqual([]);
    expect(reads.resolve(reads.newContext())).toEqual([request(0)]);
  });

  it("keeps a limited number of rounds, the oldest among them, and loses no request", () => {
    const count = MAX_READ_ROUNDS + 10;
    const reads = withRounds(count);
    const all = Array.from({ length: count }, (_, id) => request(id));
    expect(reads.resolve(100)).toEqual(all.slice(0, 1));
    expect(reads.resolve(100 + count - 2)).toEqual(all.slice(1, MAX_READ_ROUNDS - 1));
    expect(reads.resolve(100 + count - 1)).toEqual(all.slice(MAX_READ_ROUNDS - 1));
  });

  it("asks a new leader at once, and ignores the answers of the old one", () => {
    const reads = withRounds(2);
    reads.retryAll();
    expect(reads.next(50)).toBe(102);
    expect(reads.resolve(101)).toEqual([]);
    expect(reads.resolve(102)).toEqual([request(0), request(1)]);
  });

  it("does not respond to a worker that has ended", () => {
    const reads = new ReadService({ firstContext: 100, retryMs: 50 });
    reads.request(request(1));
    reads.next(0);
    reads.removeWorker(1);
    expect(reads.isWaiting).toBe(false);
    expect(reads.resolve(100)).toEqual([]);
  });
});
