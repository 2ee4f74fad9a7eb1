import { testContext } from "@strongroom/logical/testing";
import { describe, expect, it } from "vitest";
import { sweepReplayCache, useOnce } from "./replay-cache.ts";

describe("the replay cache", () => {
  it("keeps an authenticator as long as it could be accepted, and then deletes it", async () => {
    const context = testContext();
    const { storage } = context;
    const token = { id: "ab".repeat(32), expiresMs: context.nowMs + 60_000 };
    const sweepAt = (nowMs: number) =>
      sweepReplayCache({
        nowMs: () => nowMs,
        read: async (body) => body(storage),
        write: async (body) => body(storage),
      });
    useOnce(context, token);
    await sweepAt(token.expiresMs);
    expect(() => useOnce(context, token)).toThrow("already used");
    await sweepAt(token.expiresMs + 600_000);
    expect(await storage.list("replay/")).toEqual([]);
    expect(() => useOnce({ ...context, nowMs: token.expiresMs }, token)).toThrow("too old");
  });
});
