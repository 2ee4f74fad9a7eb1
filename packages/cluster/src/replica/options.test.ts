import { describe, expect, it } from "vitest";
import { DEFAULT_PACE, DEFAULT_TICK_MS, DEFAULT_TIMINGS, timingsFor } from "./options.ts";

describe("timingsFor", () => {
  it("returns the defaults for the default pace", () => {
    expect(timingsFor(DEFAULT_PACE)).toEqual({
      tickMs: DEFAULT_TICK_MS,
      timings: DEFAULT_TIMINGS,
    });
  });

  it("shortens heartbeats, elections and the repetition of reads, and no other times", () => {
    const { tickMs, timings } = timingsFor({ heartbeatMs: 20, electionMs: 110 });
    expect(tickMs).toBe(10);
    expect(timings).toEqual({
      ...DEFAULT_TIMINGS,
      electionTicks: 11,
      patienceTicks: 300,
      statusTicks: 20,
      handoverTicks: 100,
      readRetryMs: 60,
      roundTripMs: 73,
    });
  });

  it("gives distant nodes more time for everything that crosses the network", () => {
    expect(timingsFor({ heartbeatMs: 250, electionMs: 1_500 }).timings).toMatchObject({
      roundTripMs: 1_000,
      resendMs: 2_500,
      readRetryMs: 750,
      patienceMs: 7_500,
      patienceTicks: 60,
    });
  });

  it("takes a very long election timeout for pauses, not for distance", () => {
    expect(timingsFor({ heartbeatMs: 50, electionMs: 60_000 }).timings.roundTripMs).toBe(1_000);
  });
});
