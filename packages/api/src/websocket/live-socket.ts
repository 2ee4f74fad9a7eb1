/** An open WebSocket as the connection of a live stream. */
import { encodeMessage, type LiveMessage } from "@strongroom/core";
import type { Timers } from "@strongroom/runtime";
import type { WebSocket } from "ws";
import { BUFFERED_BYTES, errorMessage, type LiveConnection } from "../live-delivery.ts";
import type { WireStatus } from "../status.ts";

const PING_MS = 30_000;
const TEXT = { binary: false };

/** RFC 6455 §7.4.1 and its registry. */
const CLOSE = { normal: 1000, goingAway: 1001, policyViolation: 1008, internalError: 1011, tryAgainLater: 1013 };

/** `sendsError`: a failure is sent as a last message, besides its close code. */
export function liveSocket(
  webSocket: WebSocket,
  { timers, sendsError }: { readonly timers: Timers; readonly sendsError: boolean },
): LiveConnection {
  keepAlive(webSocket, timers);
  const send = (message: LiveMessage): Promise<void> | undefined => {
    const sent = new Promise<void>((resolve) => webSocket.send(encodeMessage(message), TEXT, () => resolve()));
    return webSocket.bufferedAmount < BUFFERED_BYTES ? undefined : sent;
  };
  return {
    closed: new Promise((resolve) => webSocket.once("close", resolve)),
    send,
    finish: (failure) => {
      if (failure !== undefined && sendsError) void send(errorMessage(failure));
      webSocket.close(closeCode(failure), failure?.code);
    },
    destroy: () => webSocket.terminate(),
  };
}

function closeCode(failure: WireStatus | undefined): number {
  if (failure === undefined) return CLOSE.normal;
  if (failure.code === "closing") return CLOSE.goingAway;
  if (failure.http === 503 || failure.http === 429) return CLOSE.tryAgainLater;
  return failure.http < 500 ? CLOSE.policyViolation : CLOSE.internalError;
}

/** Ends a connection whose client no longer answers pings. */
function keepAlive(webSocket: WebSocket, timers: Timers): void {
  let alive = true;
  webSocket.on("pong", () => {
    alive = true;
  });
  // Pongs to a client that does not read would pile up.
  webSocket.on("ping", (data) => {
    if (webSocket.bufferedAmount < 2 * BUFFERED_BYTES) webSocket.pong(data);
  });
  webSocket.on("error", () => webSocket.terminate());
  const cancel = timers.every(PING_MS, () => {
    if (!alive) return webSocket.terminate();
    alive = false;
    webSocket.ping();
  });
  webSocket.once("close", cancel);
}
