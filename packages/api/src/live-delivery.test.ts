import { LiveStream, PermissionDeniedError } from "@strongroom/core";
import { silentLogger } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { deliver } from "./live-delivery.ts";

describe("deliver", () => {
  it("produces nothing for a client that does not read, and drops that client when the stream ends", async () => {
    let produced = 0;
    const stream = new LiveStream(async function* (signal) {
      while (!signal.aborted) yield { number: ++produced };
    });
    const timers = new VirtualTime();
    const { promise: closed, resolve: destroy } = Promise.withResolvers<void>();
    const delivery = deliver(
      stream,
      { closed, destroy, send: () => closed, finish: () => undefined },
      { timers, logger: silentLogger },
    );
    await new Promise(setImmediate);
    stream.end(new PermissionDeniedError());
    timers.advance(2000);
    await delivery;
    expect(produced).toBe(1);
  });
});
