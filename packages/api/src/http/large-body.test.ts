import { Writable } from "node:stream";
import { describe, expect, it } from "vitest";
import { ManualTurns } from "../testing/manual-turns.ts";
import { endInPieces } from "./large-body.ts";

const BODY = Buffer.alloc(1_000_000, "0123456");

describe("endInPieces", () => {
  it("writes one piece in a turn, and ends with the last", async () => {
    const [time, pieces] = [new ManualTurns(), [] as Buffer[]];
    const response = new Writable({
      write(piece: Buffer, _encoding, done) {
        pieces.push(piece);
        done();
      },
    });
    endInPieces(response, BODY, time);
    await time.turn(2);
    expect(pieces).toHaveLength(2);
    await time.turn(2);
    expect(Buffer.concat(pieces).equals(BODY)).toBe(true);
    expect(response.writableFinished).toBe(true);
  });

  it("writes only one piece to a client that does not read", async () => {
    const [time, response] = [new ManualTurns(), new Writable({ write() {} })];
    endInPieces(response, BODY, time);
    await time.turn(5);
    expect(response.writableLength).toBe(256 * 1024);
  });
});
