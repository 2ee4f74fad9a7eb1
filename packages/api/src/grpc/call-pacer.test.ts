import { MetricsRegistry } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { ManualTurns } from "../testing/manual-turns.ts";
import { CallPacer, START_MS } from "./call-pacer.ts";

function listener() {
  const time = new ManualTurns();
  const pacer = new CallPacer(time, time, new MetricsRegistry());
  const started: number[] = [];
  const send = (remoteAddress: string, remotePort: number, { calls = 1, leastMs = 0, takesMs = 0 }): void => {
    for (let index = 0; index < calls; index++) {
      void pacer.start({ remoteAddress, remotePort }, leastMs, () => {
        started.push(remotePort);
        time.advance(takesMs);
      });
    }
  };
  return { time, started, send };
}

describe("CallPacer", () => {
  it("starts fewer calls in a turn if they are slow to start", () => {
    const { started, send } = listener();
    send("a", 1, { calls: 100, leastMs: START_MS.batched, takesMs: 1 });
    expect(started).toHaveLength(2);
  });

  it("keeps no more than 4,096 calls waiting", () => {
    const { started, send } = listener();
    send("a", 1, { calls: 5000, leastMs: START_MS.unary });
    expect(started).toHaveLength(5000 - 4096);
  });

  it("starts a burst of streams over many turns, and the calls of other addresses and connections early", async () => {
    const { time, started, send } = listener();
    send("a", 1, { calls: 250, leastMs: START_MS.stream });
    send("a", 2, {});
    send("b", 3, {});
    expect(started).toEqual([...Array(8).fill(1), 3]);
    await time.turn(2);
    expect(started).toContain(2);
    expect(started.length).toBeLessThan(20);
    await time.turn(125);
    expect(started).toHaveLength(252);
  });
});
