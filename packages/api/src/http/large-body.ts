/** Sends a large body in pieces. TLS would encrypt it in one step, and keep a copy for a client that does not read. */
import type { Writable } from "node:stream";
import type { Timers } from "@strongroom/runtime";

const PIECE_BYTES = 256 * 1024;

/** Ends the response with `body`. Each piece is written in a turn of its own, after the one before has left. */
export function endInPieces(response: Writable, body: Buffer, timers: Pick<Timers, "immediate">): void {
  if (body.length <= PIECE_BYTES) response.end(body);
  else {
    response.write(body.subarray(0, PIECE_BYTES), (error) => {
      if (!error) timers.immediate(() => endInPieces(response, body.subarray(PIECE_BYTES), timers));
    });
  }
}
