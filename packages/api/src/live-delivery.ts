/** Sends a live stream over HTTP or a WebSocket, at the client's pace. */
import type { LiveMessage, LiveStream } from "@strongroom/core";
import { asError, type Logger, type Timers } from "@strongroom/runtime";
import { type WireStatus, wireStatus } from "./status.ts";

export interface LiveConnection {
  /** Returns a promise if the client must read first. It also resolves when the connection closes. */
  send(message: LiveMessage): Promise<void> | undefined;
  /** Ends the connection in an orderly way. `failure` is undefined if the stream is complete. */
  finish(failure: WireStatus | undefined): void;
  destroy(): void;
  /** Resolves when the connection has closed. */
  readonly closed: Promise<unknown>;
}

/** Unsent bytes from which on a stream waits for its client. */
export const BUFFERED_BYTES: number = 16 * 1024;
/** How long a client may take to read the end of a stream. */
const FINISH_MS = 2_000;

/** Never rejects. */
export async function deliver(
  stream: LiveStream,
  connection: LiveConnection,
  { timers, logger }: { readonly timers: Timers; readonly logger: Logger },
): Promise<void> {
  let isClosed = false;
  void connection.closed.then(() => {
    isClosed = true;
    stream.end();
  });
  stream.signal.addEventListener(
    "abort",
    () => void connection.closed.then(timers.after(FINISH_MS, () => connection.destroy())),
  );
  try {
    for await (const message of stream.messages()) await connection.send(message);
    connection.finish(undefined);
  } catch (error) {
    if (isClosed) return;
    const failure = wireStatus(error);
    if (failure.http === 500) logger.error("a stream failed", { code: failure.code, error: asError(error) });
    stream.end(error);
    connection.finish(failure);
  }
}

/** The last message of a stream that failed after its response had begun. */
export function errorMessage({ code, subcode, http, text }: WireStatus): LiveMessage {
  return { type: "error", code, ...(subcode && { subcode }), status: http, errors: [text] };
}
