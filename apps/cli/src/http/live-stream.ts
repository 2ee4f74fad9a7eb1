/** Reads a response that stays open, and reconnects when it ends. */
import { StringDecoder } from "node:string_decoder";
import { RemoteError } from "../errors.ts";
import { parseExactly } from "../input/exact-json.ts";
import { pause } from "../wait.ts";
import type { Connection } from "./connection.ts";
import { type ApiBody, type ApiRequest, ServerApi } from "./server-api.ts";

export interface ReconnectOptions {
  /** Ends the stream without an error. */
  readonly signal?: AbortSignal | undefined;
  /** Other nodes, tried in turn after the connection's own. */
  readonly fallbacks?: readonly URL[];
  /** The stream has no bookmarks, so silence does not mean that the connection is lost. */
  readonly mayBeSilent?: true;
  /** Called when a node has accepted the request. */
  readonly onOpen?: () => void;
  /** Called before each new attempt. It may throw to end the stream. */
  readonly onRetry?: (error: RemoteError) => void;
}

/** A node sends a bookmark at least every 10 s. */
const SILENCE_MS = 20_000;
const FIRST_PAUSE_MS = 100;
const PAUSE_MS_MAX = 3_000;
const ERROR_LINE = '{"type":"error",';

/** Yields the lines of one response. Throws `RemoteError`, also for the error with which the server ends a stream. */
export async function* streamLines(
  api: ServerApi,
  request: ApiRequest,
  onOpen?: () => void,
): AsyncGenerator<string, void> {
  const decoder = new StringDecoder("utf8");
  let rest = "";
  const body = await api.download(request);
  onOpen?.();
  for await (const chunk of body) {
    const lines = (rest + decoder.write(chunk)).split("\n");
    rest = lines.pop() ?? "";
    for (const text of lines) {
      if (text.startsWith(ERROR_LINE)) {
        const json = parseMessage<ApiBody>(text);
        throw api.failure(request, { status: Number(json["status"]), text, json });
      }
      yield text;
    }
  }
}

/** Yields the lines of one response after another. Calls `request` for each attempt. Throws if a node refuses it. */
export async function* reconnectingLines(
  connection: Connection,
  request: () => ApiRequest,
  { signal, fallbacks = [], mayBeSilent, onOpen, onRetry }: ReconnectOptions,
): AsyncGenerator<string, void> {
  const addresses = [connection.address, ...fallbacks];
  const isAborted = (): boolean => signal?.aborted === true;
  let pauseMs = FIRST_PAUSE_MS;
  for (let attempt = 0; !isAborted(); attempt++) {
    const address = addresses[attempt % addresses.length] ?? connection.address;
    const api = new ServerApi({ ...connection, address, timeoutMs: mayBeSilent ? 0 : SILENCE_MS, retries: 0 });
    try {
      for await (const line of streamLines(api, { ...request(), signal }, onOpen)) {
        pauseMs = FIRST_PAUSE_MS;
        yield line;
      }
      throw new RemoteError(`${address.origin} ended the stream.`, 0);
    } catch (error) {
      if (isAborted()) return;
      if (!isTemporary(error)) throw error;
      onRetry?.(error);
    }
    await pause(pauseMs, signal);
    pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
  }
}

/** Keeps the digits of numbers. Throws `RemoteError`. */
export function parseMessage<T>(line: string): T {
  try {
    return parseExactly(line) as T;
  } catch {
    // The parser's own message would quote the line, which may contain a secret.
    throw new RemoteError("The response is not a stream of JSON messages. Is this the address of a node?", 200);
  }
}

/** True if the same request may succeed later. */
export function isTemporary(error: unknown): error is RemoteError {
  return error instanceof RemoteError && (error.status === 0 || error.status === 429 || error.status >= 500);
}
