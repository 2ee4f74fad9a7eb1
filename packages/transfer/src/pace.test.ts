import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { Pace } from "./pace.ts";

/** Sends `count` requests, eight at a time, to a server that accepts `quota` a second and then blocks for `blockMs`. */
async function send(count: number, { rate, quota, blockMs }: { rate: number; quota: number; blockMs: number }) {
  const time = new VirtualTime();
  const pace = new Pace(rate, { clock: time, timers: time });
  const acceptedMs: number[] = [];
  const result = { blocks: 0, gaveUp: false };
  let [blockedUntilMs, left] = [0, count];
  const accepts = (nowMs: number): boolean => {
    if (nowMs < blockedUntilMs) return false;
    if (acceptedMs.filter((ms) => ms > nowMs - 1000).length < quota) return acceptedMs.push(nowMs) > 0;
    blockedUntilMs = nowMs + blockMs;
    result.blocks++;
    return false;
  };
  const client = async (): Promise<void> => {
    while (left > 0 && !result.gaveUp) {
      const turn = await pace.awaitTurn();
      if (accepts(time.monotonicMs())) {
        pace.accepted();
        left--;
      } else if (!pace.refused(turn)) result.gaveUp = true;
    }
  };
  const clients = Promise.all(Array.from({ length: 8 }, client));
  do await new Promise(setImmediate);
  while (time.step(Number.POSITIVE_INFINITY));
  await clients;
  return { ...result, seconds: time.monotonicMs() / 1000 };
}

describe("Pace", () => {
  it("keeps to its rate", async () => {
    expect(await send(400, { rate: 200, quota: 1000, blockMs: 0 })).toEqual({
      blocks: 0,
      gaveUp: false,
      seconds: expect.closeTo(2, 0),
    });
  });

  it.each([200, 0])("is blocked only once by a quota, from the rate %d", async (rate) => {
    expect(await send(500, { rate, quota: 20, blockMs: 60_000 })).toMatchObject({ blocks: 1, gaveUp: false });
  });

  it("gives up on a server that accepts nothing", async () => {
    expect(await send(1, { rate: 200, quota: 0, blockMs: 0 })).toMatchObject({ gaveUp: true });
  });
});
