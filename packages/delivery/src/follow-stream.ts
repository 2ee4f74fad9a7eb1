/** Keeps a stream open. A refused stream is tried again later, since a policy may change. */
import { type ApiRequest, isRetryable, type JsonObject, linkedController } from "@strongroom/client/http";
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import type { Surroundings } from "./surroundings.ts";

interface Stream {
  readonly signal: AbortSignal;
  /** Called for each connection. */
  readonly request: () => ApiRequest;
  readonly onMessage: (message: JsonObject) => void;
  readonly onDisconnect: () => void;
  /** Called when a server refuses the stream although the token is valid. */
  readonly onRefusal: () => Promise<void> | void;
}

const REFUSED_MS = 30_000;
const REFUSED_MS_MAX = 300_000;

/** Resolves after `signal` has aborted. */
export async function followStream({ session, context, outage }: Surroundings, stream: Stream): Promise<void> {
  const { signal } = stream;
  let connected = false;
  let refusals = 0;
  const onDisconnect = (error: unknown): void => {
    // The session reports the later causes of this outage.
    if (connected && isRetryable(error)) context.report(asError(error), stream);
    connected = false;
    outage.note(stream, error);
    stream.onDisconnect();
  };
  while (!signal.aborted) {
    try {
      for await (const message of session.stream(stream.request, { signal, onDisconnect })) {
        connected = true;
        refusals = 0;
        outage.note(stream);
        context.recovered?.(stream);
        stream.onMessage(message);
      }
    } catch (error) {
      if (signal.aborted) break;
      onDisconnect(error);
      const wait = linkedController(signal, session.tokenReplaced);
      let pauseMs = REFUSED_MS;
      if (session.isAuthenticated) {
        context.recovered?.(stream);
        await stream.onRefusal();
        pauseMs = backoffMs(context, { failures: refusals++, minMs: REFUSED_MS, maxMs: REFUSED_MS_MAX });
      }
      await sleep(context.timers, pauseMs, wait.signal);
      wait.abort();
    }
  }
  outage.note(stream);
  context.recovered?.(stream);
}
