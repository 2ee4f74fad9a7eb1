import { describe, expect, it } from "vitest";
import { HandshakeQueue } from "./handshake-queue.ts";
import { ManualTurns } from "./testing/manual-turns.ts";

function listener() {
  const time = new ManualTurns();
  const queue = new HandshakeQueue(time, time);
  const started: string[] = [];
  /** Accepts one connection in each turn. The letter of a name is its address. */
  const accept = async (names: string, turnMs = 0): Promise<void> => {
    for (const name of names.split(" ")) {
      queue.add(name.charAt(0), () => started.push(name));
      time.advance(turnMs);
      await time.turn();
    }
  };
  return { time, queue, started, accept };
}

describe("HandshakeQueue", () => {
  it("starts the handshake of a single connection at once", async () => {
    const { time, queue, started, accept } = listener();
    await accept("a1");
    await time.turn();
    queue.add("a", () => started.push("a2"));
    expect(started).toEqual(["a1", "a2"]);
  });

  it("accepts a burst first, and then alternates between addresses, and between the newest and the oldest", async () => {
    const { time, started, accept } = listener();
    await accept("a1 a2 a3 b1 a4 a5");
    expect(started).toEqual(["a1"]);
    await time.turn(5);
    expect(started).toEqual(["a1", "a5", "b1", "a2", "a4", "a3"]);
  });

  it("keeps up with connections that arrive in each of many long turns", async () => {
    const { started, accept } = listener();
    await accept("a1 a2 a3 a4", 5);
    expect(started).toEqual(["a1", "a2", "a3", "a4"]);
  });
});
