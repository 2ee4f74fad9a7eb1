/** Tells from the streams of a delivery whether it has lost the cluster, and so would not learn of a change. */
import { CallError, isRetryable } from "@strongroom/client/http";
import type { Clock } from "@strongroom/runtime";

/** A failover takes less time than this. */
const GRACE_MS = 10_000;

export class Outage {
  readonly #clock: Clock;
  readonly #interrupted = new Map<object, { readonly sinceMs: number; readonly error: Error }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Defined while a stream has found no node for longer than a failover takes. */
  get error(): Error | undefined {
    const nowMs = this.#clock.monotonicMs();
    for (const { sinceMs, error } of this.#interrupted.values()) if (nowMs - sinceMs >= GRACE_MS) return error;
    return undefined;
  }

  /** Notes how a stream's last connection went. A refusal is no outage: the delivery then polls. */
  note(stream: object, error?: unknown): void {
    if (error instanceof CallError && isRetryable(error) && error.code !== "overloaded") {
      const sinceMs = this.#interrupted.get(stream)?.sinceMs ?? this.#clock.monotonicMs();
      this.#interrupted.set(stream, { sinceMs, error });
    } else this.#interrupted.delete(stream);
  }
}
