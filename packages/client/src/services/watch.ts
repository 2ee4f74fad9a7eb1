/** A watch that continues on another node, or with another token, after the last revision that it delivered. */
import { WatchService } from "@strongroom/proto";
import { sleep } from "@strongroom/runtime";
import { backoffMs } from "../session/context.ts";
import type { Session } from "../session/session.ts";
import { isRetryable } from "../transport/failure.ts";
import { linkedController } from "../transport/signals.ts";
import type { WatchEvent, WatchOptions } from "../types.ts";
import { eventFrom } from "./convert.ts";

interface Watch extends WatchOptions {
  readonly mount: string;
  readonly path: string;
  /** Called when a connection fails. The next event shows that the watch is connected again. */
  readonly onDisconnect?: () => void;
}

/** A node sends a message at least every 10 s. */
const SILENCE_MS = 25_000;
const BACKOFF_MS_MAX = 2000;

export async function* watchSecrets<Data>(session: Session, watch: Watch): AsyncGenerator<WatchEvent<Data>, void> {
  const { mount, path, values = false, deadlineMs = Number.POSITIVE_INFINITY } = watch;
  const { caller, context } = session;
  const { clock, timers, closed } = context;
  const stop = linkedController(closed, watch.signal);
  const { signal } = stop;
  let after = watch.after ?? "";
  let failures = 0;
  /** Undefined while the watch is connected. */
  let giveUpMs: number | undefined;
  const leftMs = (): number => {
    giveUpMs ??= clock.monotonicMs() + deadlineMs;
    return Math.max(0, giveUpMs - clock.monotonicMs());
  };

  /** Streams from one node. Returns if the token was replaced, and throws after any other end. */
  async function* connect(): AsyncGenerator<WatchEvent<Data>, void> {
    const { token } = session;
    const limits = {
      token,
      signal,
      firstMs: Math.min(leftMs(), context.deadlineMs, SILENCE_MS),
      silenceMs: SILENCE_MS,
    };
    try {
      for await (const response of caller.stream(WatchService.method.watch, { mount, path, values, after }, limits)) {
        after = response.revision;
        failures = 0;
        giveUpMs = undefined;
        yield eventFrom<Data>(response);
      }
    } catch (error) {
      watch.onDisconnect?.();
      await session.recover(error, token, { signal, deadlineMs: leftMs() });
    }
  }

  try {
    for (;;) {
      try {
        yield* connect();
      } catch (error) {
        if (closed.aborted) return;
        const pauseMs = backoffMs(context, { failures: failures++, maxMs: BACKOFF_MS_MAX });
        if (!isRetryable(error) || pauseMs >= leftMs()) throw error;
        await sleep(timers, pauseMs, signal);
      }
    }
  } finally {
    stop.abort();
  }
}
