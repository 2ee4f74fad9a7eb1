import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { backoffMs } from "./backoff.ts";
import { SeededRandom } from "./testing/seeded-random.ts";

describe("backoffMs", () => {
  it("lies in the upper half of a limit that doubles up to the maximum", () => {
    const [minMs, maxMs] = [fc.integer({ min: 1, max: 5000 }), fc.nat(60_000)];
    fc.assert(
      fc.property(fc.nat(), fc.record({ failures: fc.nat(2000), minMs, maxMs }), (seed, backoff) => {
        const limitMs = Math.min(backoff.maxMs, backoff.minMs * 2 ** backoff.failures);
        const pauseMs = backoffMs({ random: new SeededRandom(seed) }, backoff);
        expect(pauseMs).toBeGreaterThanOrEqual(limitMs / 2);
        expect(pauseMs).toBeLessThanOrEqual(limitMs);
      }),
      { seed: 1 },
    );
  });

  it("differs between clients", () => {
    const pauses = [1, 2, 3, 4].map((seed) =>
      backoffMs({ random: new SeededRandom(seed) }, { failures: 8, maxMs: 30_000 }),
    );
    expect(new Set(pauses).size).toBe(4);
  });
});
