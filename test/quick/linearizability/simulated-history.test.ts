import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Choices } from "../simulation/choices.ts";
import { ReplicaSimulation } from "../simulation/replica-simulation.ts";
import { COUNTER } from "../simulation/replica-worker.ts";
import { checkHistory } from "./checker.ts";
import { byKey } from "./history.ts";
import { SimulatedHistory, sharedRow } from "./simulated-history.ts";

const EVENTS = 8_000;

function simulate(seed: number) {
  const options = { choices: Choices.seeded(seed), events: EVENTS, liveness: false, transcribed: false };
  const simulation = new ReplicaSimulation(options);
  const observer = new SimulatedHistory();
  simulation.history.observer = observer;
  simulation.run();
  const leaseReads = simulation.tally.marks.get("read by a lease") ?? 0;
  return { histories: byKey(observer.operations(), ({ key }) => key), leaseReads };
}

/** Checks the history of a seed, and returns the number of its reads that a lease answered. */
function expectLinearizable(seed: number): number {
  const { histories, leaseReads } = simulate(seed);
  let operations = 0;
  for (const [key, history] of histories) {
    operations += history.length;
    expect([key, checkHistory(sharedRow, history).verdict]).toEqual([key, "linearizable"]);
  }
  expect(operations).toBeGreaterThan(50);
  return leaseReads;
}

describe("simulated replicas", () => {
  it.each([109, 117, 125])("give their clients a linearizable history (seed %i)", (seed) => {
    expect(expectLinearizable(seed)).toBe(0);
  });

  it.each([107, 115])("give their clients a linearizable history with read leases (seed %i)", (seed) => {
    expect(expectLinearizable(seed)).toBeGreaterThan(20);
  });

  it("are detected with one stale read", () => {
    const history = simulate(109).histories.get(COUNTER) ?? [];
    const reads = history.filter(({ input, output }) => input.written === undefined && output !== undefined);
    const last = reads.reduce((latest, read) => (read.callAt > latest.callAt ? read : latest));
    const older = reads.find(({ output }) => output?.value !== last.output?.value);
    expect(older).toBeDefined();
    const stale = history.map((operation) => (operation === last ? { ...last, output: older?.output } : operation));
    expect(checkHistory(sharedRow, stale).verdict).toBe("illegal");
  });
});

describe("the search", () => {
  it("gives the same verdict whether or not it knows which operations are reads", () => {
    const operation = fc.record({
      callAt: fc.nat(8),
      length: fc.nat(6),
      writes: fc.boolean(),
      value: fc.constantFrom("a", "b"),
    });
    fc.assert(
      fc.property(fc.array(operation, { maxLength: 8 }), (drawn) => {
        const history = drawn.map(({ callAt, length, writes, value }, client) => ({
          client: String(client),
          callAt,
          returnAt: callAt + length,
          input: { key: "r", written: writes ? value : undefined },
          output: { value },
        }));
        const plain = { ...sharedRow, isRead: () => false };
        expect(checkHistory(sharedRow, history).verdict).toBe(checkHistory(plain, history).verdict);
      }),
      { numRuns: 1000 },
    );
  });
});
