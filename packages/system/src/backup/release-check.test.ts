import { describe, expect, it } from "vitest";
import { checkRelease } from "./release-check.ts";
import type { Sighting } from "./rivals.ts";

const RESTORED_MS = 1_000_000;
const parent: Sighting = {
  id: "parent",
  role: "original",
  schedule: "main",
  lastSeenMs: RESTORED_MS - 20_000,
  isClosed: false,
  hasMarks: true,
  pauseMs: 90_000,
};
const closed = { ...parent, isClosed: true };
const hourly = { ...parent, hasMarks: false, pauseMs: 3_630_000 };
const later = { lastSeenMs: RESTORED_MS + 5_000 };

function check(sightings: Sighting[], { faults = [] as string[], livingIds = [] as string[], afterMs = 10_000 } = {}) {
  const candidate = { parentId: "parent", sinceMs: RESTORED_MS, presentMs: RESTORED_MS + afterMs, livingIds };
  return checkRelease({ sightings, faults }, candidate);
}

describe("the check of a release", () => {
  it("refuses while the parent or another successor has written since the restore", () => {
    expect(() => check([{ ...parent, ...later }])).toThrow("the original (timeline parent) still serves");
    expect(() => check([{ ...hourly, ...later }])).toThrow("still serves");
    const sibling = { ...parent, ...later, id: "sibling", role: "successor" } as const;
    expect(() => check([closed, sibling])).toThrow("another cluster (timeline sibling) still serves");
  });

  it("believes the leader about a parent whose clock is behind, until a closing mark", () => {
    expect(() => check([{ ...parent, lastSeenMs: 0 }], { livingIds: ["parent"] })).toThrow("still serves");
    expect(check([closed], { livingIds: ["parent"] })).toEqual([]);
  });

  it("waits until the next mark is overdue, but not after a closing mark", () => {
    expect(() => check([parent])).toThrow("counts as ended in 60 seconds");
    expect([check([parent], { afterMs: 71_000 }), check([{ ...closed, ...later }])]).toEqual([[], []]);
  });

  it("warns if no marks could show the parent's end", () => {
    for (const sightings of [[], [hourly]])
      expect(check(sightings)).toEqual([expect.stringContaining("No archived log")]);
  });

  it("refuses for a store that cannot be read, unless another has the parent's marks", () => {
    const faults = ["far: access denied"];
    expect(() => check([hourly], { faults })).toThrow("a store cannot be read: far: access denied");
    expect(check([closed], { faults })).toEqual([expect.stringContaining("far: access denied")]);
  });
});
