import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import { QuotaPace } from "./quota-pace.ts";

it.each([
  { server: "admits 10 a second", rate: 10, retryAfterMs: 1000, passed: 200, tookMs: 19_000 },
  { server: "admits none", rate: 0, retryAfterMs: 1000, passed: 0, tookMs: 5000 },
  { server: "asks for an hour", rate: 10, retryAfterMs: 3_600_000, passed: 10, tookMs: 0 },
  { server: "names no time", rate: 10, retryAfterMs: undefined, passed: 10, tookMs: 0 },
])("gets $passed of 200 requests past a server that $server", async ({ rate, retryAfterMs, passed, tookMs }) => {
  const time = new VirtualTime();
  const warnings: string[] = [];
  const pace = new QuotaPace({ timers: time, warn: (text) => warnings.push(text) });
  const refusal = { code: "overloaded", subcode: undefined, errors: [], isFromApi: true, retryAfterMs };
  const passedAtMs: number[] = [];
  const startMs = time.monotonicMs();
  const send = async () => {
    const nowMs = time.monotonicMs();
    if (passedAtMs.filter((ms) => ms === nowMs).length >= rate) return { status: 429, refusal };
    passedAtMs.push(nowMs);
    return { status: 200 };
  };
  const work = async () => {
    for (let i = 0; i < 25; i++) await pace.run(send);
  };
  await time.advanceUntil(Promise.all(Array.from({ length: 8 }, work)));
  expect([passedAtMs.length, time.monotonicMs() - startMs]).toEqual([passed, tookMs]);
  expect(warnings).toHaveLength(tookMs === 0 ? 0 : 1);
});
