import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import { RefusalPace } from "./refusal-pace.ts";

/** Sends 200 requests, eight at once, and returns the virtual times at which they were sent. */
async function timesOf(status: number): Promise<number[]> {
  const time = new VirtualTime();
  const pace = new RefusalPace({ clock: time, timers: time });
  const timesMs: number[] = [];
  const send = async () => {
    timesMs.push(time.monotonicMs());
    return { status };
  };
  const work = async () => {
    for (let i = 0; i < 25; i++) await pace.run(send);
  };
  await time.advanceUntil(Promise.all(Array.from({ length: 8 }, work)));
  return timesMs;
}

it("keeps denied requests below the 50 a second that a node records completely", async () => {
  const timesMs = await timesOf(403);
  const inSecond = timesMs.map((fromMs) => timesMs.filter((ms) => ms >= fromMs && ms < fromMs + 1000).length);
  expect(timesMs).toHaveLength(200);
  expect(Math.max(...inSecond)).toBeLessThan(50);
});

it.each([200, 404])("delays no request after the status %i", async (status) => {
  expect(new Set(await timesOf(status)).size).toBe(1);
});
