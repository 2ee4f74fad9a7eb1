/** Live streams over a WebSocket. The token stays out of the URL: each connection uses a ticket that works once. */
import { backoffMs } from "@strongroom/runtime/backoff";
import { useEffect, useEffectEvent, useState } from "react";
import { useNamespace } from "./location.ts";
import { apiUrl, type Query } from "./paths.ts";
import { ApiError, hasStatus, write } from "./request.ts";

export type StreamState = "connecting" | "live" | "reconnecting" | "closed";

export interface StreamOptions<Message> {
  /** The path after `/v1/`, not escaped. Undefined closes the stream. */
  readonly path: string | undefined;
  /** A change of the query opens a new stream. */
  readonly query?: Query;
  /** Returns more parameters for each connection, such as the position to resume from. */
  readonly resume?: () => Query;
  /** The stream needs no login, and so no ticket. */
  readonly anonymous?: boolean;
  /** The server sends a message at once and every few seconds, so silence means that the connection is lost. */
  readonly isSteady?: boolean;
  /** `isFirst`: it is the first message of its connection. */
  readonly onMessage: (message: Message, isFirst: boolean) => void;
}

const BACKOFF = { minMs: 500, maxMs: 30_000 };
const random = { below: (bound: number) => Math.floor(Math.random() * bound) };
const SILENCE_MS = 20_000;
/** The stream has ended, or the token may no longer follow it (RFC 6455 §7.4.1). */
const FINAL_CODES = [1000, 1008];

/** Follows a stream while the component is shown, and reconnects with growing pauses. */
export function useStream<Message>(options: StreamOptions<Message>): StreamState {
  const { path, anonymous = false, isSteady = false } = options;
  const namespace = useNamespace();
  const query = JSON.stringify(options.query ?? {});
  const [state, setState] = useState<StreamState>("connecting");
  const onMessage = useEffectEvent(options.onMessage);
  const resume = useEffectEvent(() => options.resume?.());

  useEffect(() => {
    if (path === undefined) return undefined;
    const ending = new AbortController();
    const { signal } = ending;
    const prefix = namespace === "" || anonymous ? "" : `${namespace}/`;
    let [socket, timer, failures] = [undefined as WebSocket | undefined, 0, 0];
    const lost = (isFinal: boolean): void => {
      if (signal.aborted) return;
      clearTimeout(timer);
      setState(isFinal ? "closed" : "reconnecting");
      if (!isFinal) timer = window.setTimeout(connect, backoffMs({ random }, { ...BACKOFF, failures: failures++ }));
    };
    const awaitMessage = (): void => {
      if (!isSteady) return;
      clearTimeout(timer);
      timer = window.setTimeout(() => {
        if (socket) Object.assign(socket, { onclose: null, onmessage: null }).close();
        lost(false);
      }, SILENCE_MS);
    };
    const open = ({ ticket }: { ticket?: string }): void => {
      if (signal.aborted) return;
      const target = apiUrl(prefix + path, { ...JSON.parse(query), ...resume(), ticket });
      socket = new WebSocket(location.origin.replace("http", "ws") + target);
      socket.onclose = ({ code }) => lost(FINAL_CODES.includes(code));
      socket.onopen = () => isSteady || setState("live");
      let isFirst = true;
      awaitMessage();
      socket.onmessage = ({ data }: MessageEvent<string>) => {
        const message = JSON.parse(data) as Message & { type?: string };
        if (message.type !== "error") failures = 0;
        if (signal.aborted) return;
        onMessage(message, isFirst);
        if (isFirst) setState("live");
        isFirst = false;
        awaitMessage();
      };
    };
    const connect = (): void => {
      const ticket = anonymous ? Promise.resolve({}) : write<object>("sys/websocket-ticket", { path }, { signal });
      ticket
        .then(open)
        .catch((error: unknown) => lost(!(error instanceof ApiError) || hasStatus(error, 400, 403, 404)));
    };
    setState("connecting");
    connect();
    return () => {
      ending.abort();
      clearTimeout(timer);
      socket?.close();
    };
  }, [path, query, namespace, anonymous, isSteady]);

  return path === undefined ? "closed" : state;
}
