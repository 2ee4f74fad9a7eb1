import { expect, it } from "vitest";
import { type Overview, sampleBetween } from "./overview.ts";

const at = (seconds: number, counts: Record<string, number[]>): Overview => ({
  term: 1,
  failure_tolerance: 1,
  time_ms: seconds * 1000,
  nodes: Object.entries(counts).map(([name, [fast = 0, slow = 0]]) => ({
    name,
    api_address: "",
    leader: false,
    voter: true,
    online: true,
    sealed: false,
    entries_behind: 0,
    vitals: {
      version: "",
      disk_total_bytes: 0,
      disk_free_bytes: 0,
      disk_low: false,
      refusals: 0,
      responses: fast + slow,
      failures: slow,
      latency_bounds_ms: [10, 110],
      latency_counts: [fast, slow],
    },
  })),
});

it("adds up the nodes, without one that has restarted or joined", () => {
  const sample = sampleBetween(
    at(0, { a: [5, 5], b: [0, 0], c: [900, 0] }),
    at(2, { a: [55, 5], b: [0, 50], c: [1, 7], d: [9, 9] }),
  );
  expect(sample).toMatchObject({ responses: 50, failures: 25, medianMs: 10, p99Ms: 108 });
});

it("has no latency without requests", () => {
  expect(sampleBetween(at(0, { a: [5, 5] }), at(1, { a: [5, 5] }))).toMatchObject({ responses: 0, medianMs: null });
});
