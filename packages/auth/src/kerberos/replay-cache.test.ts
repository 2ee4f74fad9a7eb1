import { testContext } from "@strongroom/logical/testing";
import { DAY_MS } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { REPLAY_EXPIRY, useOnce } from "./replay-cache.ts";

describe("the replay cache", () => {
  it("keeps an authenticator as long as it could be accepted, and then deletes it", async () => {
    const context = testContext();
    const { storage } = context;
    const token = { id: "ab".repeat(32), expiresMs: context.nowMs + 60_000 };
    const path = `ab/${token.id.slice(2)}`;
    useOnce(context, token);
    expect(REPLAY_EXPIRY.plan(storage, path, context.nowMs)).toEqual({ dueMs: token.expiresMs + 300_000 });
    expect(() => useOnce(context, token)).toThrow("already used");
    if ("apply" in REPLAY_EXPIRY) REPLAY_EXPIRY.apply(storage, path);
    expect(await storage.list("replay/")).toEqual([]);
    expect(() => useOnce(testContext({ storage, nowMs: token.expiresMs }), token)).toThrow("too old");
  });

  describe("after the clocks were a day ahead", () => {
    const { nowMs: presentMs } = testContext();
    const tokenOf = (digits: string, lifeMs: number) => ({ id: digits.repeat(32), expiresMs: presentMs + lifeMs });
    const corrected = (before = testContext()) => ({ ...before, nowMs: presentMs + DAY_MS });

    it("accepts a fresh authenticator once, and keeps it for its lifetime in log time", () => {
      const [context, token] = [corrected(), tokenOf("ab", 60_000)];
      useOnce(context, token);
      const plan = REPLAY_EXPIRY.plan(context.storage, `ab/${token.id.slice(2)}`, context.nowMs);
      expect(plan).toEqual({ dueMs: context.nowMs + 360_000 });
      expect(() => useOnce(context, token)).toThrow("already used");
    });

    it("refuses one whose row was deleted meanwhile, and accepts a later one", () => {
      const [before, token] = [testContext(), tokenOf("ab", 60_000)];
      useOnce(before, token);
      if ("apply" in REPLAY_EXPIRY) REPLAY_EXPIRY.apply(before.storage, `ab/${token.id.slice(2)}`);
      expect(() => useOnce(corrected(before), token)).toThrow("may have been used");
      expect(() => useOnce(corrected(before), tokenOf("cd", 68_000))).not.toThrow();
    });
  });
});
