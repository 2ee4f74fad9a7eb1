/** Learns from `sys/leases/watch` when a kept lease ends early. All leases of a client share one stream. */
import { LeaseService, LogicalService } from "@strongroom/proto";
import { type Cancel, sleep } from "@strongroom/runtime";
import { CallError } from "../errors.ts";
import { resume } from "../session/resume.ts";
import type { Session } from "../session/session.ts";
import type { StreamLimits } from "../transport/failover.ts";
import { isInvalidToken, isRetryable } from "../transport/failure.ts";
import { aborted, linkedController } from "../transport/signals.ts";

interface Notice {
  readonly type: string;
  readonly lease_id?: string;
}

interface Held {
  readonly id: string;
  readonly onEnd: () => void;
  /** True while a look-up runs, and after one that needs no repetition. */
  isChecked: boolean;
}

/** A batch token has no stream, so its leases are looked up at this interval. */
const POLL_MS = 3000;
const BATCH_PREFIX = "hvb.";
const REFUSED_MS = 30_000;

export class LeaseWatch {
  readonly #session: Session;
  /** The leases by `keyOf`. */
  readonly #held = new Map<string, Held>();
  #running: AbortController | undefined;

  constructor(session: Session) {
    this.#session = session;
  }

  /** Calls `onEnd` once, if the lease is revoked or its token ends. */
  follow(id: string, onEnd: () => void): Cancel {
    this.#held.set(keyOf(id), { id, onEnd, isChecked: false });
    if (this.#running === undefined) {
      this.#running = linkedController(this.#session.context.closed);
      void this.#run(this.#running.signal);
    }
    return () => {
      this.#held.delete(keyOf(id));
      if (this.#held.size > 0) return;
      this.#running?.abort();
      this.#running = undefined;
    };
  }

  async #run(stopped: AbortSignal): Promise<void> {
    const session = this.#session;
    while (!stopped.aborted) {
      const term = linkedController(stopped, session.tokenReplaced);
      const pauseMs = session.token?.startsWith(BATCH_PREFIX) ? await this.#poll() : await this.#stream(term.signal);
      if (pauseMs !== undefined) await sleep(session.context.backgroundTimers, pauseMs, term.signal);
      else await aborted(term.signal);
      term.abort();
    }
  }

  /** Returns the pause before the next attempt with the same token, or undefined if there should be none. */
  async #stream(signal: AbortSignal): Promise<number | undefined> {
    if (this.#session.hasLimitedUses) return undefined;
    let failure: unknown;
    const onDisconnect = (error: unknown): void => {
      failure = error;
    };
    try {
      const options = { signal, onDisconnect, inBackground: true };
      for await (const live of resume(this.#session, (limits) => this.#connect(limits), options)) {
        // A lease can end while there is no connection, or before the node has listed it.
        for (const [key, held] of this.#held) if (!held.isChecked && !live.has(key)) void this.#lookUp(held);
      }
    } catch {
      if (isInvalidToken(failure) && !signal.aborted) for (const key of this.#held.keys()) this.#end(key);
    }
    // Each attempt would spend a use of a limited token. Renewals still notice the end of a lease.
    return failure instanceof CallError && failure.code === "invalid_request" ? undefined : REFUSED_MS;
  }

  /** Yields the keys of the token's live leases at each bookmark. */
  async *#connect(limits: StreamLimits & { readonly token: string | undefined }): AsyncGenerator<ReadonlySet<string>> {
    const [live, decoder] = [new Set<string>(), new TextDecoder()];
    const request = { path: "sys/leases/watch" };
    let rest = "";
    for (const held of this.#held.values()) held.isChecked = false;
    for await (const { chunk } of this.#session.caller.stream(LogicalService.method.download, request, limits)) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
      rest = lines.pop() ?? "";
      for (const { type, lease_id: id = "" } of lines.map((line) => JSON.parse(line) as Notice)) {
        if (type === "live") live.add(keyOf(id));
        if (type === "ended") live.delete(keyOf(id));
        if (type === "ended") this.#end(keyOf(id));
        if (type === "bookmark") yield live;
      }
    }
  }

  async #poll(): Promise<number> {
    for (const held of this.#held.values()) {
      if (!held.isChecked && (await this.#lookUp(held)) === "live") held.isChecked = false;
    }
    return POLL_MS;
  }

  async #lookUp(held: Held): Promise<"live" | undefined> {
    const session = this.#session;
    held.isChecked = true;
    try {
      const options = { signal: session.context.closed };
      const { lease } = await session.call(LeaseService.method.lookupLease, { leaseId: held.id }, options);
      // A lease has the TTL 0 while it is being revoked.
      if (Number(lease?.ttlSeconds) > 0) return "live";
    } catch (error) {
      held.isChecked = !isRetryable(error);
      if (!isEndOfLease(error)) return undefined;
    }
    this.#end(keyOf(held.id));
    return undefined;
  }

  #end(key: string): void {
    const held = this.#held.get(key);
    this.#held.delete(key);
    held?.onEnd();
  }
}

/** Whether the error of a look-up shows that the lease, or its token, has ended. */
export function isEndOfLease(error: unknown): boolean {
  return isInvalidToken(error) || (error instanceof CallError && error.code === "invalid_request");
}

/** The last segment of a lease's ID. The part before it changes when the mount moves. */
function keyOf(leaseId: string): string {
  return leaseId.slice(leaseId.lastIndexOf("/") + 1);
}
