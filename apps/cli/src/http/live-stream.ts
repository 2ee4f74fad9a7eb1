/** Reads a response that stays open, and reconnects when it ends. */

import { StringDecoder } from "node:string_decoder";
import { parseExactly } from "@strongroom/json/exact";
import { backoffMs } from "@strongroom/runtime";
import { nodeRandom } from "@strongroom/runtime/node";
import { isTemporary, RemoteError } from "../errors.ts";
import { pause } from "../wait.ts";
import { addressesOf, type Connection, MAX_TIMER_MS } from "./connection.ts";
import { type ApiBody, type ApiRequest, ServerApi } from "./server-api.ts";

export interface ReconnectOptions {
  /** Ends the stream without an error. */
  readonly signal?: AbortSignal | undefined;
  /** The stream has no bookmarks, so silence does not mean that the connection is lost. */
  readonly mayBeSilent?: true;
  /** Called when a node has accepted the request. */
  readonly onOpen?: () => void;
  /** Called before each new attempt. It may throw to end the stream. */
  readonly onRetry?: (error: RemoteError) => void;
}

/** A node sends a bookmark at least every 10 s. */
const SILENCE_MS = 20_000;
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
  { signal, mayBeSilent, onOpen, onRetry }: ReconnectOptions,
): AsyncGenerator<string, void> {
  const addresses = [...addressesOf(connection)];
  const isAborted = (): boolean => signal?.aborted === true;
  for (let failures = 0; !isAborted(); failures++) {
    const [address = connection.address, ...fallbacks] = addresses;
    // The next connection begins with another node.
    addresses.push(...addresses.splice(0, 1));
    const api = new ServerApi({
      ...connection,
      address,
      fallbacks,
      timeoutMs: mayBeSilent ? 0 : SILENCE_MS,
      retries: 0,
    });
    try {
      for await (const line of streamLines(api, { ...request(), signal }, onOpen)) {
        failures = 0;
        yield line;
      }
      throw new RemoteError(`${address.origin} ended the stream.`, 0);
    } catch (error) {
      if (isAborted()) return;
      if (!isTemporary(error)) throw error;
      onRetry?.(error);
      const askedMs = Math.min(error.refusal?.retryAfterMs ?? 0, MAX_TIMER_MS - PAUSE_MS_MAX);
      await pause(askedMs + backoffMs({ random: nodeRandom }, { failures, maxMs: PAUSE_MS_MAX }), signal);
    }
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
