/**
 * Serves the pipelined requests of a connection one after the other. Node would run them all at once and keep their
 * responses, however few of them the client reads.
 */
import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { PIPELINED_REQUESTS } from "./limits.ts";

const waiting = new WeakMap<Socket, number>();

/** Calls `serve` when the earlier responses are sent. Closes a connection on which too many requests wait. */
export function afterEarlierResponses(response: ServerResponse, serve: () => Promise<void>): void {
  const { socket } = response.req;
  const count = (waiting.get(socket) ?? 0) + 1;
  waiting.set(socket, count);
  if (count > PIPELINED_REQUESTS) socket.destroy();
  response.once("socket", () => {
    waiting.set(socket, (waiting.get(socket) ?? 1) - 1);
    if (!socket.destroyed) void serve();
  });
}
