import { describe, expect, it } from "vitest";
import { RoundTrips, stampOf } from "./round-trips.ts";

const times = (count: number, ms: number) => Array.from({ length: count }, () => ms);

/** Pings once a second, and each pong takes one of the times. */
function after(tripsMs: readonly number[]): RoundTrips {
  const trips = new RoundTrips();
  for (const [i, ms] of tripsMs.entries()) trips.returned(stampOf(1_000 * i), 1_000 * i + ms);
  return trips;
}

describe("RoundTrips", () => {
  it("has no result before the tenth pong", () => {
    expect(after(times(9, 300)).fastestMs).toBeUndefined();
    expect(after(times(10, 300)).fastestMs).toBe(300);
  });

  it("does not take a busy machine for a distant one", () => {
    expect(after([0.5, ...times(9, 900)]).fastestMs).toBe(0.5);
  });

  it("notices a longer distance after ten pings, and a shorter one at once", () => {
    expect(after([0.5, ...times(10, 2_500)]).fastestMs).toBe(2_500);
    expect(after([...times(10, 2_500), 20]).fastestMs).toBe(20);
  });

  it("ignores a pong that returns no time of the past", () => {
    const trips = after(times(10, 300));
    const wrong = [new Uint8Array(0), new Uint8Array(9), ...[20_001, Number.NaN, -Infinity].map(stampOf)];
    for (const stamp of wrong) for (let i = 0; i < 10; i++) trips.returned(stamp, 20_000);
    expect(trips.fastestMs).toBe(300);
  });
});
