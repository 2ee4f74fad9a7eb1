import { LeaseService } from "@strongroom/proto";
import { type Cancel, present } from "@strongroom/runtime";
import { ClientOptionsError, PermissionDeniedError, ResponseError } from "../errors.ts";
import { waitFor } from "../session/context.ts";
import { type Grant, Keeper } from "../session/keeper.ts";
import type { Session } from "../session/session.ts";
import { isInvalidToken } from "../transport/failure.ts";
import { linkedController } from "../transport/signals.ts";
import type { CallOptions, JsonObject, Lease, Leased } from "../types.ts";
import { delayMs, uint32 } from "./arguments.ts";
import { dateFrom, leaseFrom } from "./convert.ts";
import { isEndOfLease, LeaseWatch } from "./lease-watch.ts";
import type { Logical } from "./logical.ts";

/** `deadlineMs` limits each request for a credential. `signal` aborts only the wait for the first one. */
export interface KeepOptions<Data = JsonObject> extends CallOptions {
  /**
   * Receives the first credential and each later one, never two at a time. The previous lease is revoked once this
   * resolves. If it throws, the new lease is revoked and the previous one stays.
   */
  readonly onRotate: (next: Leased<Data>) => unknown;
  /** Requests the credential by a write with this body. Default: by a read. */
  readonly body?: object | undefined;
}

/** Keeps, renews and revokes the leases of dynamic secrets. */
export class Leases {
  readonly #session: Session;
  readonly #logical: Logical;
  readonly #watch: LeaseWatch;

  /** @internal */
  constructor(session: Session, logical: Logical) {
    this.#session = session;
    this.#logical = logical;
    this.#watch = new LeaseWatch(session);
  }

  /**
   * Requests a credential, renews its lease, and replaces it before it ends or once it is revoked. Resolves after the first
   * `onRotate`.
   *
   * ```ts
   * const lease = await client.leases.keep("database/creds/app", { onRotate: ({ data }) => switchPool(data) });
   * ```
   */
  async keep<Data = JsonObject>(path: string, options: KeepOptions<Data>): Promise<KeptLease<Data>> {
    const { onRotate, body, deadlineMs } = options;
    if (typeof onRotate !== "function") throw new ClientOptionsError("onRotate must be a function");
    const issue = async (signal: AbortSignal): Promise<Leased<Data>> => {
      const limits = { deadlineMs, signal };
      const response = await (body
        ? this.#logical.write<Data>(path, body, limits)
        : this.#logical.read<Data>(path, limits));
      if (response?.lease === undefined)
        throw new ResponseError(`${path} returned no lease: it is not a dynamic secret`);
      return { data: response.data, lease: response.lease };
    };
    return this.keepIssued(issue, options);
  }

  /** @internal */
  async keepIssued<Data>(
    issue: LeaseSource<Data>["issue"],
    options: KeepOptions<Data> & Pick<LeaseSource<Data>, "overlapMs">,
  ): Promise<KeptLease<Data>> {
    const kept = new KeptLease(this.#session, this, {
      issue,
      onRotate: options.onRotate,
      overlapMs: delayMs(options.overlapMs ?? 0, "overlapMs"),
      follow: (id, onEnd) => this.#watch.follow(id, onEnd),
    });
    try {
      await kept.rotate({ signal: options.signal });
    } catch (error) {
      kept.close().catch(this.#session.context.report);
      throw error;
    }
    return kept;
  }

  /** Returns a lease with the times of its creation and its end. */
  async lookup(leaseId: string, options: CallOptions = {}): Promise<Lease & { issueTime: Date; expireTime: Date }> {
    const { lease, issueTime, expireTime } = await this.#session.call(
      LeaseService.method.lookupLease,
      { leaseId },
      options,
    );
    return { ...leaseFrom(lease), issueTime: dateFrom(issueTime), expireTime: dateFrom(expireTime) };
  }

  /** `incrementSeconds` is the new lifetime from now; by default the original one. */
  async renew(leaseId: string, options: CallOptions & { readonly incrementSeconds?: number } = {}): Promise<Lease> {
    const request = { leaseId, incrementSeconds: uint32(options.incrementSeconds, "incrementSeconds") };
    return leaseFrom((await this.#session.call(LeaseService.method.renewLease, request, options)).lease);
  }

  /** Resolves when the credential is removed. An unknown lease counts as revoked. */
  async revoke(leaseId: string, options: CallOptions = {}): Promise<void> {
    await this.#session.call(LeaseService.method.revokeLease, { leaseId }, options);
  }
}

interface LeaseSource<Data> extends Pick<KeepOptions<Data>, "onRotate"> {
  readonly issue: (signal: AbortSignal) => Promise<Leased<Data>>;
  /** The time from `onRotate` until the previous lease is revoked. Default: 0. */
  readonly overlapMs?: number;
  /** Calls `onEnd` if the lease ends early. */
  readonly follow: (leaseId: string, onEnd: () => void) => Cancel;
}

/** A credential that the client renews and replaces. `onRotate` must not await its methods, which wait for it. */
export class KeptLease<Data = JsonObject> {
  readonly #session: Session;
  readonly #leases: Leases;
  readonly #keeper: Keeper;
  /** The previous credentials that are not yet revoked, with the timers that will do so. */
  readonly #overlapping = new Map<Leased<Data>, Cancel>();
  #current: Leased<Data> | undefined;
  #unfollow: Cancel = () => {};

  /** @internal */
  constructor(session: Session, leases: Leases, source: LeaseSource<Data>) {
    this.#session = session;
    this.#leases = leases;
    this.#keeper = new Keeper(session.context, (signal) => this.#acquire(source, signal));
  }

  /** The last credential that `onRotate` accepted. */
  get current(): Leased<Data> {
    return present(this.#current, "the first rotation has finished");
  }

  /** Replaces the credential now. */
  rotate(options: CallOptions = {}): Promise<void> {
    return waitFor(this.#session.context, this.#keeper.replace(), options);
  }

  /** @internal */
  async check(options: CallOptions): Promise<void> {
    const held = this.current;
    const hasEnded = await this.#leases
      .lookup(held.lease.id, options)
      .then(({ ttlSeconds }) => ttlSeconds === 0, isEndOfLease);
    if (hasEnded && held === this.#current) await this.rotate();
  }

  /** Stops renewing, and revokes the lease unless the client is closed. Idempotent. */
  async close(options: CallOptions = {}): Promise<void> {
    const stopped = this.#keeper.stop().then(() => this.#unfollow());
    await waitFor(this.#session.context, stopped, options);
    for (const cancel of this.#overlapping.values()) cancel();
    await Promise.all([...this.#overlapping.keys(), this.#current].map((leased) => this.#revoke(leased, options)));
    this.#overlapping.clear();
    this.#session.context.recovered?.(this);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #acquire({ issue, onRotate, overlapMs = 0, follow }: LeaseSource<Data>, signal: AbortSignal): Promise<Grant> {
    // A lease ends with the token that requested it, so a new login needs a new lease.
    const { tokenReplaced } = this.#session;
    const next = await issue(signal);
    const end = linkedController(tokenReplaced);
    const cancel = follow(next.lease.id, () => end.abort());
    let unfollow = (): void => {
      cancel();
      end.abort();
    };
    const adopt = async (): Promise<void> => {
      let unused: Leased<Data> | undefined = next;
      try {
        await onRotate(next);
        unused = this.#current;
        this.#current = next;
        [unfollow, this.#unfollow] = [this.#unfollow, unfollow];
      } finally {
        unfollow();
        if (unused !== undefined) await this.#retire(unused, unused === next ? 0 : overlapMs);
      }
    };
    return {
      ...next.lease,
      superseded: end.signal,
      adopt,
      renew: (options) => this.#leases.renew(next.lease.id, options),
    };
  }

  /** Waits for the revocation only if there is no overlap. */
  async #retire(leased: Leased<Data>, overlapMs: number): Promise<void> {
    const { backgroundTimers, report, recovered } = this.#session.context;
    if (overlapMs > 0) {
      this.#overlapping.set(
        leased,
        backgroundTimers.after(overlapMs, () => void this.#retire(leased, 0)),
      );
      return;
    }
    // A lease that cannot be revoked still expires.
    await this.#revoke(leased, {}).then(
      () => recovered?.(this),
      (error: Error) => report(error, this),
    );
    this.#overlapping.delete(leased);
  }

  async #revoke(leased: Leased<Data> | undefined, options: CallOptions): Promise<void> {
    if (leased === undefined || this.#session.context.closed.aborted) return;
    const { id, renewable } = leased.lease;
    try {
      await this.#leases.revoke(id, options);
    } catch (denial) {
      if (!(denial instanceof PermissionDeniedError) || isInvalidToken(denial) || !renewable) throw denial;
      // The default policy allows no revocation, but a renewal can shorten a lease.
      await this.#leases.renew(id, { ...options, incrementSeconds: 1 }).catch((error: unknown) => {
        if (!isEndOfLease(error)) throw error instanceof PermissionDeniedError ? denial : error;
      });
    }
  }
}
