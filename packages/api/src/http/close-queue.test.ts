import { describe, expect, it } from "vitest";
import { ManualTurns } from "../testing/manual-turns.ts";
import { CloseQueue } from "./close-queue.ts";

describe("CloseQueue", () => {
  it("closes four connections in a turn, in order, and a single one at once", async () => {
    const time = new ManualTurns();
    const queue = new CloseQueue(time);
    let closed = "";
    const end = (names: string) => {
      for (const name of names) queue.add(() => (closed += name));
    };
    end("abcdefghi");
    expect(closed).toBe("abcd");
    await time.turn();
    end("j");
    expect(closed).toBe("abcdefgh");
    await time.turn(2);
    end("k");
    expect(closed).toBe("abcdefghijk");
  });
});
