/** A response that stays open, with one message a line. */
import type { ServerResponse } from "node:http";
import { lineOf } from "@strongroom/core";
import { BUFFERED_BYTES, errorMessage, type LiveConnection } from "../live-delivery.ts";

/** Detects a client that has vanished while there is nothing to send. */
const KEEP_ALIVE_MS = 30_000;

export function liveResponse(response: ServerResponse): LiveConnection {
  const { socket } = response.req;
  const closed = Promise.withResolvers<void>();
  let room = Promise.withResolvers<void>();
  const onClose = (): void => {
    closed.resolve();
    room.resolve();
  };
  // The connection ends with the response.
  if (socket.destroyed) onClose();
  else socket.setKeepAlive(true, KEEP_ALIVE_MS).once("close", onClose);
  response.flushHeaders();
  return {
    closed: closed.promise,
    send: (message) => {
      if (socket.destroyed) return undefined;
      const line = lineOf(message);
      if (response.writableLength + line.length < BUFFERED_BYTES) return void response.write(line);
      const sent = Promise.withResolvers<void>();
      response.write(line, () => sent.resolve());
      room = sent;
      return sent.promise;
    },
    finish: (failure) => response.end(failure && lineOf(errorMessage(failure))),
    destroy: () => socket.destroy(),
  };
}
