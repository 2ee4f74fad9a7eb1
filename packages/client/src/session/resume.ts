/** A stream that continues on another node, or with another token. */
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import { CallError } from "../errors.ts";
import type { StreamLimits } from "../transport/failover.ts";
import { isRetryable, isUntrusted } from "../transport/failure.ts";
import { LONGEST_WAIT_MS } from "../transport/patience.ts";
import { linkedController } from "../transport/signals.ts";
import type { CallOptions } from "../types.ts";
import type { TokenSession } from "./token-session.ts";

/** `deadlineMs` limits the time without a connection. */
export interface ResumeOptions extends CallOptions, Pick<StreamLimits, "inBackground"> {
  /** Called when a connection fails. The next message shows that the stream is connected again. */
  readonly onDisconnect?: ((error: unknown) => void) | undefined;
}

/** Opens one connection, after the last message that the previous ones delivered. */
type Open<Message> = (limits: StreamLimits & { readonly token: string | undefined }) => AsyncIterable<Message>;

/** A node sends a message at least every 10 s. Pings prove nothing, because a proxy answers them itself. */
const SILENCE_MS = 20_000;
/** A failover takes less time than this, and is not reported. */
const OUTAGE_MS = 10_000;
const BACKOFF_MS_MAX = 2000;
/** An attempt that takes this long to fail has met a node that hangs, or one that a fleet of clients overloads. */
const SLOW_MS = 5000;
/** The limit of the pause doubles with each further slow failure, so that the clients of a fleet return in turn. */
const SLOW_BACKOFF_MS_MAX = 30_000;

/** Yields the messages of one connection after another. Ends when the session closes, and throws if a node refuses. */
export async function* resume<Message>(
  session: TokenSession,
  open: Open<Message>,
  options: ResumeOptions,
): AsyncGenerator<Message, void> {
  const { deadlineMs = Number.POSITIVE_INFINITY, inBackground } = options;
  const { context } = session;
  const { clock, closed } = context;
  const timers = inBackground ? context.backgroundTimers : context.timers;
  const stop = linkedController(closed, options.signal);
  const { signal } = stop;
  let failures = 0;
  let slowFailures = 0;
  /** The start of the current attempt; undefined once it has connected. */
  let attemptMs: number | undefined;
  /** Undefined while the stream is connected. */
  let giveUpMs: number | undefined;
  const leftMs = (): number => {
    giveUpMs ??= clock.monotonicMs() + deadlineMs;
    return Math.max(0, giveUpMs - clock.monotonicMs());
  };

  /** The time of the first failure since the last message. */
  let lostMs: number | undefined;
  const reportOutage = (error: unknown): void => {
    lostMs ??= clock.monotonicMs();
    if (isUntrusted(error) || clock.monotonicMs() - lostMs >= OUTAGE_MS) context.report(asError(error), stop);
  };

  /** Streams from one node. Returns if the token was replaced, and throws after any other end. */
  async function* connect(): AsyncGenerator<Message, void> {
    const { token } = session;
    attemptMs = clock.monotonicMs();
    const longestMs = Math.min(leftMs(), LONGEST_WAIT_MS);
    const firstMs = Math.min(longestMs, context.deadlineMs, SILENCE_MS);
    try {
      for await (const message of open({ token, signal, firstMs, longestMs, silenceMs: SILENCE_MS, inBackground })) {
        [failures, slowFailures, attemptMs] = [0, 0, undefined];
        [giveUpMs, lostMs] = [undefined, undefined];
        context.recovered?.(stop);
        yield message;
      }
    } catch (error) {
      options.onDisconnect?.(error);
      await session.recover(error, token, { signal, deadlineMs: leftMs() });
    }
  }

  try {
    for (;;) {
      try {
        yield* connect();
      } catch (error) {
        if (closed.aborted) return;
        const isSlow = attemptMs !== undefined && clock.monotonicMs() - attemptMs >= SLOW_MS;
        const ownMs =
          isSlow && ++slowFailures > 1
            ? backoffMs(context, {
                failures: slowFailures - 2,
                minMs: SLOW_MS,
                maxMs: Math.min(SLOW_BACKOFF_MS_MAX, leftMs() / 2),
              })
            : backoffMs(context, { failures: failures++, maxMs: BACKOFF_MS_MAX });
        const pauseMs = ownMs + ((error instanceof CallError && error.retryAfterMs) || 0);
        if (!isRetryable(error) || pauseMs >= leftMs()) throw error;
        reportOutage(error);
        await sleep(timers, pauseMs, signal);
      }
    }
  } finally {
    stop.abort();
    context.recovered?.(stop);
  }
}
