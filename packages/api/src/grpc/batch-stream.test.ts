import { EventEmitter } from "node:events";
import type { RunResponse } from "@strongroom/proto";
import { describe, expect, it } from "vitest";
import { BodyMemory } from "../body-memory.ts";
import { ManualTurns } from "../testing/manual-turns.ts";
import { type BatchedContext, type BatchGrpcCall, BatchStream } from "./batch-stream.ts";

/** Opens a stream that has received 100 calls. */
function open({ isCrowded }: { readonly isCrowded: boolean }) {
  const time = new ManualTurns();
  const sent: (number | "end")[] = [];
  const call = Object.assign(new EventEmitter(), {
    write: ({ results }: RunResponse) => sent.push(...results.map(({ id }) => id)),
    end: () => sent.push("end"),
  });
  const started: (BatchedContext & { readonly finish: () => void })[] = [];
  const bodies = new BodyMemory({ counts: new SharedArrayBuffer(4), slot: 0, limitBytes: 1000 });
  new BatchStream(call as unknown as BatchGrpcCall, {
    bodies,
    clock: time,
    timers: time,
    pace: (_calls, start) => {
      start();
      return undefined;
    },
    isCrowded: () => isCrowded,
    run: ({ id }, context) => new Promise((resolve) => started.push({ ...context, finish: () => resolve({ id }) })),
    refuse: (error) => expect.unreachable(error.message),
  }).start();
  call.emit("data", {
    calls: Array.from({ length: 100 }, (_, id) => ({ id, request: new Uint8Array(10) })),
    cancel: [],
  });
  const finishAll = async (): Promise<void> => {
    for (let round = 0; round < 5; round++) {
      for (const { finish } of started) finish();
      await time.turn(2);
    }
  };
  return { time, bodies, call, sent, started, finishAll };
}

describe("a batch stream", () => {
  it("runs all its calls at once, but only 32 in a crowded listener", () => {
    expect(open({ isCrowded: false }).started).toHaveLength(100);
    expect(open({ isCrowded: true }).started).toHaveLength(32);
  });

  it("answers its waiting calls before it ends, and keeps their waiting times and cancellations", async () => {
    const { time, call, sent, started, finishAll } = open({ isCrowded: true });
    call.emit("data", { calls: [], cancel: [99] });
    call.emit("end");
    time.advance(70);
    await finishAll();
    expect(sent).toEqual([...Array(100).keys(), "end"]);
    expect(started.filter(({ signal }) => signal.aborted)).toEqual([started[99]]);
    expect([started[0]?.waitedMs, started[99]?.waitedMs]).toEqual([0, 70]);
  });

  it("counts the bodies of its waiting calls, and drops them when its client has gone", async () => {
    const { bodies, call, started, finishAll } = open({ isCrowded: true });
    expect(bodies.usedBytes).toBe(680);
    call.emit("cancelled");
    expect(bodies.usedBytes).toBe(0);
    await finishAll();
    expect(started).toHaveLength(32);
  });
});
