/** Makes the unary calls to a plugin. No call is ever sent twice. */
import { type ClientHttp2Session, connect, constants, type IncomingHttpHeaders } from "node:http2";
import type { Duplex } from "node:stream";
import { status } from "@grpc/grpc-js";
import type { Timers } from "@strongroom/runtime";
import {
  CallFailure,
  CONTENT_TYPE,
  framed,
  IncomingMessage,
  SESSION_OPTIONS,
  statusIn,
  widenWindow,
} from "./grpc-wire.ts";
import { PEER_NAME } from "./host-identity.ts";

/** A connection has 2^30 numbers for its calls, which a busy mount uses up in days. */
const CALLS_OF_A_CONNECTION = 2 ** 29;
/** The header for the deadline has at most eight digits. */
const MAX_TIMEOUT_MS = 99_999_999;

export interface CallOptions {
  /** The instance, in a process that serves several. */
  readonly multiplexId?: string | undefined;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

export class UnaryClient {
  readonly #createConnection: () => Duplex;
  readonly #timers: Timers;
  readonly #sessions = new Set<ClientHttp2Session>();
  #current: { readonly session: ClientHttp2Session; calls: number } | undefined;
  #isClosed = false;

  constructor(createConnection: () => Duplex, timers: Timers) {
    this.#createConnection = createConnection;
    this.#timers = timers;
  }

  /** Sends an encoded message, and returns the encoded answer. Rejects with `CallFailure`. */
  call(path: string, request: Uint8Array, { multiplexId, timeoutMs, signal }: CallOptions): Promise<Buffer> {
    if (this.#isClosed) return Promise.reject(new CallFailure(status.UNAVAILABLE, "the connection is closed"));
    const limitMs = Math.min(MAX_TIMEOUT_MS, Math.max(1, Math.ceil(timeoutMs)));
    return new Promise((resolve, reject) => {
      const stream = this.#session().request({
        ":method": "POST",
        ":path": path,
        "content-type": CONTENT_TYPE,
        te: "trailers",
        "grpc-timeout": `${limitMs}m`,
        ...(multiplexId !== undefined && { multiplex_id: multiplexId }),
      });
      let outcome: ReturnType<typeof statusIn>;
      let isSettled = false;
      const settle = (result: Buffer | CallFailure): void => {
        isSettled = true;
        cancelTimer();
        signal?.removeEventListener("abort", abort);
        if (result instanceof CallFailure) reject(result);
        else resolve(result);
      };
      const abandon = (failure: CallFailure): void => {
        settle(failure);
        stream.close(constants.NGHTTP2_CANCEL);
      };
      const abort = (): void => abandon(new CallFailure(status.CANCELLED, "the call was cancelled"));
      const noteStatus = (headers: IncomingHttpHeaders): void => {
        outcome ??= statusIn(headers);
      };
      const finish = (): void => {
        if (isSettled) return;
        if (outcome === "ok")
          settle(answer.whole() ?? new CallFailure(status.INTERNAL, "its answer is not one message"));
        else settle(outcome ?? new CallFailure(status.UNAVAILABLE, "the call has ended without a status"));
      };
      const cancelTimer = this.#timers.after(limitMs, () => abandon(new CallFailure(status.DEADLINE_EXCEEDED, "")));
      const answer = new IncomingMessage(stream, abandon);
      signal?.addEventListener("abort", abort);
      stream.on("response", noteStatus).on("trailers", noteStatus).on("error", ignore);
      // The trailers may be reported after the end of the data.
      stream.on("end", () => outcome !== undefined && finish()).on("close", finish);
      stream.end(framed(request));
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const session of this.#sessions) session.destroy();
  }

  #session(): ClientHttp2Session {
    const current = this.#current;
    if (current !== undefined && !current.session.closed && !current.session.destroyed) {
      if (++current.calls < CALLS_OF_A_CONNECTION) return current.session;
      current.session.close();
    }
    const session = connect(`https://${PEER_NAME}`, { ...SESSION_OPTIONS, createConnection: this.#createConnection });
    // Each call reports the loss of its connection.
    session.on("error", ignore).on("connect", widenWindow);
    session.on("close", () => this.#sessions.delete(session));
    this.#sessions.add(session);
    this.#current = { session, calls: 0 };
    return session;
  }
}

function ignore(): void {}
