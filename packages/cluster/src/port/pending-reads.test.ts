import { describe, expect, it } from "vitest";
import { PendingReads } from "./pending-reads.ts";

describe("PendingReads", () => {
  function open() {
    const reads = new PendingReads();
    const ends: string[] = [];
    const add = (name: string, isFallback = false) =>
      reads.add({
        isFallback,
        confirmed: (index) => ends.push(`${name} at ${index}`),
        failed: ({ message }) => ends.push(`${name}: ${message}`),
      });
    return { reads, ends, add };
  }

  it("requests one read index for all readers of a turn, and none without readers", () => {
    const { reads, ends, add } = open();
    expect(reads.take()).toBeUndefined();
    add("a");
    add("b");
    expect(reads.take()?.id).toBe(1);
    expect(reads.take()).toBeUndefined();
    add("c");
    expect(reads.take()?.id).toBe(2);
    reads.confirmed(2, 9);
    reads.confirmed(1, 7);
    expect(ends).toEqual(["c at 9", "a at 7", "b at 7"]);
  });

  it("calls a request a fallback only if it is one for all its readers", () => {
    const { reads, add } = open();
    add("a", true);
    add("b");
    expect(reads.take()).toEqual({ type: "read", id: 1, isFallback: false });
    add("c", true);
    expect(reads.take()).toEqual({ type: "read", id: 2, isFallback: true });
  });

  it("fails all readers at once, and ignores a response that arrives later", () => {
    const { reads, ends, add } = open();
    add("a");
    reads.take();
    add("b");
    reads.failAll(new Error("no leader"));
    reads.confirmed(1, 7);
    expect(ends).toEqual(["a: no leader", "b: no leader"]);
    expect(reads.take()).toBeUndefined();
  });
});
