import type { Status } from "@strongroom/raft";
import { describe, expect, it } from "vitest";
import { successorNow } from "./succession.ts";

/** Node 1 leads, and a higher id has a longer log. */
function statusWith(active: readonly number[]): Status {
  const voters = [1, 2, 3, 4];
  const progress = new Map(voters.map((id) => [id, { match: id === 1 ? 9 : id, recentActive: active.includes(id) }]));
  return { id: 1, conf: { voters }, progress } as unknown as Status;
}

describe("the successor for a step-down", () => {
  it("is the most advanced of the active voters", () => {
    expect(successorNow(statusWith([1, 2, 3]), () => true)).toBe(3);
  });

  it("is the most advanced of those that are online, while Raft knows no active one", () => {
    expect(successorNow(statusWith([1]), (id) => id !== 4)).toBe(3);
    expect(successorNow(statusWith([1]), (id) => id === 1)).toBeUndefined();
  });
});
