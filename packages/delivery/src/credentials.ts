/**
 * The leases and tokens of a delivery, from their issue to their end. A lease is revoked one overlap after its last
 * holder has released it. A replaced token is renewed while it has a lease, and then revoked.
 */
import { aborted, isRetryable, linkedController } from "@strongroom/client/http";
import { asError, backoffMs, Slots, sleep } from "@strongroom/runtime";
import { type Lease, tokenLease } from "./leases.ts";
import type { Surroundings } from "./surroundings.ts";

/** A lease in use. Its holders are its source while it is the newest, and each consumer whose target may contain it. */
export interface Credential {
  readonly lease: Lease;
  /** The token that requested the lease, and whose end revokes it. */
  readonly token: string | undefined;
  readonly holders: Set<object>;
  /** Aborts when renewals must stop. */
  readonly released: AbortController;
  /** The monotonic time at which the lease ends. */
  endMs: number;
  readonly onEnded: () => void;
}

interface CreatedToken {
  readonly namespace: string | undefined;
  /** Tells whether other programs may have received it. */
  readonly isShared: () => boolean;
  /** Ends its renewals. */
  readonly release: () => void;
}

interface KeptToken extends Pick<CreatedToken, "release"> {
  readonly lease: Lease;
  /** A replaced token is retired, unless other programs may still use it: then it is left to expire. */
  state: "current" | "retired" | "left";
}

const REVOCATIONS_AT_ONCE = 8;
const TRIES = 20;
const BACKOFF_MS_MAX = 60_000;

export class Credentials {
  readonly #around: Surroundings;
  readonly #live = new Set<Credential>();
  /** The tokens that logins created. */
  readonly #tokens = new Map<string, KeptToken>();
  readonly #slots = new Slots(REVOCATIONS_AT_ONCE);

  constructor(around: Surroundings) {
    this.#around = around;
  }

  get size(): number {
    return this.#live.size;
  }

  add(parts: Pick<Credential, "lease" | "token" | "endMs" | "onEnded">, holder: object): Credential {
    const credential = { ...parts, holders: new Set([holder]), released: linkedController() };
    this.#live.add(credential);
    return credential;
  }

  release(credential: Credential, holder: object, overlapMs: number = this.#around.overlapMs): void {
    if (credential.holders.delete(holder) && credential.holders.size === 0) void this.#retire(credential, overlapMs);
  }

  /** Registers a token that a login created. */
  async keepToken(token: string, { namespace, isShared, release }: CreatedToken): Promise<void> {
    const { session, context, stopped, overlapMs } = this.#around;
    const lease = tokenLease(this.#around, { token, namespace, ttlSeconds: 0, renewable: false }, "auth/token");
    const kept: KeptToken = { lease, release, state: "current" };
    this.#tokens.set(token, kept);
    await aborted(linkedController(stopped, session.tokenReplaced).signal);
    // Requests that were sent with the token have ended after this time.
    await sleep(context.timers, Math.max(overlapMs, context.deadlineMs), stopped);
    if (stopped.aborted) return;
    kept.state = isShared() ? "left" : "retired";
    await this.#releaseTokenIfUnused(token);
  }

  /** Notes that the server no longer has the lease. */
  end(credential: Credential): void {
    credential.endMs = Number.NEGATIVE_INFINITY;
    credential.onEnded();
    credential.released.abort();
  }

  /** Handles the server's notice that a lease has ended. */
  ended(leaseId: string): void {
    const own = ownPart(leaseId);
    for (const credential of this.#live) if (ownPart(credential.lease.id) === own) this.end(credential);
  }

  /** Looks up each lease of the current token that is not among `liveIds`. It may be newer than that list. */
  verifyOthers(liveIds: readonly string[]): void {
    const { session } = this.#around;
    const listed = new Set(liveIds.map(ownPart));
    for (const credential of this.#live) {
      const { lease, token } = credential;
      if (lease.id === "" || token !== session.token || listed.has(ownPart(lease.id))) continue;
      void this.#insist(async () => {
        if (!credential.released.signal.aborted && (await lease.lookUp()) === undefined) this.end(credential);
      });
    }
  }

  /** Revokes all leases, and then the tokens that logins created. Failures are reported. */
  async revokeAll(): Promise<void> {
    const { context } = this.#around;
    const limit = linkedController(context.closed);
    const cancel = context.timers.after(context.deadlineMs, () => limit.abort());
    const revoke = ({ lease }: { readonly lease: Lease }): Promise<void> =>
      this.#slots
        .use(limit.signal, () => lease.revoke({ signal: limit.signal }))
        .catch((error: unknown) => context.report(asError(error), limit));
    await Promise.all([...this.#live].filter((credential) => !this.#hasEnded(credential)).map(revoke));
    await Promise.all([...this.#tokens.values()].filter(({ state }) => state !== "left").map(revoke));
    cancel();
    limit.abort();
    this.#live.clear();
  }

  /** The estimate of the end errs on the early side, by at most the time of a request. */
  #hasEnded({ endMs }: Credential): boolean {
    const { clock, deadlineMs } = this.#around.context;
    return clock.monotonicMs() >= endMs + deadlineMs;
  }

  async #retire(credential: Credential, overlapMs: number): Promise<void> {
    const { context, stopped } = this.#around;
    await sleep(context.timers, overlapMs, stopped);
    if (stopped.aborted) return;
    credential.released.abort();
    if (!this.#hasEnded(credential)) await this.#revoke(credential.lease);
    if (stopped.aborted) return;
    this.#live.delete(credential);
    if (credential.token !== undefined) await this.#releaseTokenIfUnused(credential.token);
  }

  async #releaseTokenIfUnused(token: string): Promise<void> {
    const kept = this.#tokens.get(token);
    if (kept === undefined || kept.state === "current") return;
    if ([...this.#live].some((credential) => credential.token === token)) return;
    this.#tokens.delete(token);
    kept.release();
    if (kept.state === "retired") await this.#revoke(kept.lease);
  }

  /** A lease that cannot be revoked still expires. */
  #revoke(lease: Lease): Promise<void> {
    return this.#insist(() => lease.revoke({}));
  }

  /** Repeats a request while its failures may pass, and reports them. */
  async #insist(request: () => Promise<void>): Promise<void> {
    const { context, stopped } = this.#around;
    for (let failures = 0; failures < TRIES && !stopped.aborted; failures++) {
      try {
        await this.#slots.use(stopped, request);
        break;
      } catch (error) {
        if (!stopped.aborted) context.report(asError(error), request);
        if (!isRetryable(error)) break;
        await sleep(context.timers, backoffMs(context, { failures, maxMs: BACKOFF_MS_MAX }), stopped);
      }
    }
    context.recovered?.(request);
  }
}

/** The last segment of a lease's ID. The part before it changes when the mount moves. */
function ownPart(leaseId: string): string {
  return leaseId.slice(leaseId.lastIndexOf("/") + 1);
}
