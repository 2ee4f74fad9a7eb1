/** Keeps the credential or certificate of one request: restores it, renews it, and issues the next one in time. */
import { aborted, type Grant, Keeper, linkedController, onAbort, ResponseError } from "@strongroom/client/http";
import { asError, type Cancel } from "@strongroom/runtime";
import { certificateIn, datesOf, newValidity, remainingValidity, type Validity, validityLeft } from "./certificates.ts";
import type { Credential, Credentials } from "./credentials.ts";
import { isUnknownLease, type Lease, leaseOf } from "./leases.ts";
import { statedTtlSeconds } from "./lifetimes.ts";
import type { Wanted } from "./mounts.ts";
import { type Response, secretOf } from "./responses.ts";
import type { SavedState } from "./saved-state.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Certificate, Secret } from "./types.ts";
import { canBeWithdrawn, standingOf } from "./withdrawal.ts";

/** One value of a source. */
export interface Version {
  readonly secret: Secret | undefined;
  readonly certificate?: Certificate | undefined;
  readonly credential?: Credential | undefined;
  /** The monotonic time at which it ends, or -Infinity once it is revoked. A plain secret has none. */
  readonly endMs?: () => number;
}

/** A response with a limited lifetime. */
export interface Issued extends Response, Validity {
  readonly certificate: Certificate | undefined;
  readonly lease: Lease | undefined;
}

/** A credential or certificate that the issuer has handed out. */
interface Held extends Omit<Version, "endMs"> {
  /** The monotonic time at which it ends at the latest, whatever its lease says. */
  limitMs: number;
  /** The token of its lease, once a login has replaced that token. */
  token?: { readonly endMs: number };
  /** Aborts if it must be replaced early. */
  readonly due: AbortController;
}

export interface IssuerParts {
  readonly around: Surroundings;
  readonly credentials: Credentials;
  readonly saved: SavedState;
  readonly key: string;
  readonly wanted: Wanted;
}

interface IssuerEvents {
  readonly request: () => Promise<Response>;
  readonly onVersion: (version: Version) => void;
  /** Called when the credential has ended and the next one cannot be issued. */
  readonly onFailure: (error: Error) => void;
}

/** The mount of a certificate or a secret ID is asked about it at least this often. */
const CHECK_MS_MAX = 60_000;
const CHECK_AGAIN_MS = 10_000;
/** Each refusal is an audit record, so a refused check is rarely repeated. */
const CHECK_REFUSED_MS = 3_600_000;

/** Undefined if the response is a plain secret. */
export function issuedIn({ around, wanted }: IssuerParts, response: Response): Issued | undefined {
  const { secret, token, serverMs } = response;
  if (secret === undefined || wanted.kvVersion !== undefined) return undefined;
  const lease = leaseOf(around, secret, wanted.request.path);
  const certificate = wanted.request.method === "GET" ? undefined : certificateIn(secret);
  if (lease !== undefined) return { secret, token, lease, certificate, ttlSeconds: lease.ttlSeconds, ageSeconds: 0 };
  const times = { localMs: around.context.clock.wallMs(), serverMs };
  if (certificate !== undefined)
    return { secret, token, lease, certificate, ...newValidity(datesOf(certificate), times) };
  const issuedMs = response.issuedMs ?? times.localMs;
  const stated = statedTtlSeconds(secret, { ...times, localMs: issuedMs });
  const ttlSeconds = stated ?? (wanted.once ? Number.POSITIVE_INFINITY : undefined);
  if (ttlSeconds === undefined) return undefined;
  return { secret, token, lease, certificate, ttlSeconds, ageSeconds: 0, ...(stated !== undefined && { issuedMs }) };
}

/** What an earlier process was issued, if it is still valid: the saved response, or else the `existing` certificate. */
export async function restore(parts: IssuerParts, existing: Certificate | undefined): Promise<Issued | undefined> {
  const { around, saved, key, wanted } = parts;
  const { session, context } = around;
  if (existing === undefined) await session.authenticated();
  const { json, issued_ms: issuedMs } = saved.restored(key) ?? {};
  const issued =
    json === undefined
      ? undefined
      : issuedIn(parts, { secret: secretOf(json, wanted), token: session.token, issuedMs });
  // In an outage the credential stays, and the issuer asks again.
  const isKept = async (checked: Parameters<typeof standingOf>[2]): Promise<boolean> =>
    (await standingOf(around, wanted.request.path, checked).catch(asError)) !== "withdrawn";
  if (issued?.lease !== undefined) {
    const left = await issued.lease.lookUp();
    if (!left || !(await isKept(issued))) return undefined;
    const ttlSeconds = Math.max(left, Number.isFinite(issued.ttlSeconds) ? issued.ttlSeconds : 0);
    return { ...issued, ttlSeconds, ageSeconds: ttlSeconds - left };
  }
  if (issued !== undefined && issued.certificate === undefined) {
    if (!(await isKept(issued))) return undefined;
    if (issued.ttlSeconds === Number.POSITIVE_INFINITY) return issued;
    if (typeof issuedMs !== "number") return undefined;
    const validity = validityLeft(
      { fromMs: issuedMs, toMs: issuedMs + issued.ttlSeconds * 1000 },
      context.clock.wallMs(),
    );
    return validity && { ...issued, ...validity };
  }
  for (const certificate of [issued?.certificate, existing]) {
    if (certificate === undefined || remainingValidity(certificate, context.clock.wallMs()) === undefined) continue;
    const validity = (await isKept({ certificate })) && remainingValidity(certificate, context.clock.wallMs());
    if (validity) return { secret: certificate.secret, token: undefined, lease: undefined, certificate, ...validity };
  }
  return undefined;
}

export class Issuer {
  readonly #parts: IssuerParts;
  readonly #events: IssuerEvents;
  readonly #keeper: Keeper;
  #first: Issued | undefined;
  #current: Held | undefined;
  #cancelCheck: Cancel | undefined;
  #checkError: Error | undefined;
  #unverified: string | undefined;
  #closed = false;

  /** `replace` delivers `first`. */
  constructor(parts: IssuerParts, first: Issued, events: IssuerEvents) {
    this.#parts = parts;
    this.#events = events;
    this.#first = first;
    this.#keeper = new Keeper(parts.around.context, (signal) => this.#acquire(signal));
  }

  /** The failure of the last attempt to learn whether the credential has ended early. */
  get checkError(): Error | undefined {
    return this.#checkError;
  }

  /** The reason why an early end of the credential would go unnoticed. */
  get unverified(): string | undefined {
    return this.#unverified;
  }

  replace(): Promise<void> {
    return this.#keeper.replace();
  }

  /** Replaces the credential now. After a failure, which it reports, it goes on trying in the background. */
  async reissue(): Promise<void> {
    const held = this.#current;
    await this.replace().catch((error: unknown) => {
      this.#parts.around.context.report(asError(error));
      held?.due.abort();
    });
  }

  /** Has a certificate or a secret ID replaced if it has ended early. */
  async check(): Promise<void> {
    const { around, wanted } = this.#parts;
    const held = this.#current;
    if (held === undefined) return;
    const outcome = await standingOf(around, wanted.request.path, held).catch(asError);
    if (outcome === "withdrawn") {
      held.limitMs = Number.NEGATIVE_INFINITY;
      held.due.abort();
    }
    if (held !== this.#current) return;
    this.#checkError = outcome instanceof Error ? outcome : undefined;
    if (outcome instanceof Error) return this.#scheduleCheck(CHECK_AGAIN_MS);
    this.#unverified = typeof outcome === "string" ? undefined : outcome.unverified;
    if (outcome !== "withdrawn") this.#scheduleCheck(CHECK_MS_MAX);
  }

  /** Stops renewing, and releases the credential unless the whole delivery closes. */
  close(overlapMs: number): Promise<void> {
    const { around, credentials, saved, key } = this.#parts;
    this.#closed = true;
    this.#cancelCheck?.();
    if (!around.stopped.aborted) {
      if (this.#current?.credential !== undefined) credentials.release(this.#current.credential, this, overlapMs);
      saved.delete(key);
    }
    return this.#keeper.stop();
  }

  async #acquire(signal: AbortSignal): Promise<Grant> {
    const { around } = this.#parts;
    const { clock } = around.context;
    const startMs = clock.monotonicMs();
    const first = this.#first;
    this.#first = undefined;
    if (first !== undefined) return this.#grant(first, startMs);
    // A certificate that came from a target has no response, and a consumer may need one.
    if (!around.follows && this.#current?.secret !== undefined) {
      await aborted(signal);
      signal.throwIfAborted();
    }
    try {
      const issued = issuedIn(this.#parts, await this.#events.request());
      const { path } = this.#parts.wanted.request;
      if (issued === undefined) throw new ResponseError(`${path} no longer returns a credential`);
      around.note("issue", path);
      return this.#grant(issued, startMs);
    } catch (error) {
      const endMs = this.#current === undefined ? 0 : endOf(this.#current);
      if (clock.monotonicMs() >= endMs) this.#events.onFailure(asError(error));
      throw error;
    }
  }

  #grant(issued: Issued, startMs: number): Grant {
    const { session, context, follows, renewalShare } = this.#parts.around;
    const { secret, certificate, lease, token, ttlSeconds, ageSeconds } = issued;
    const endMs = startMs + (ttlSeconds - ageSeconds) * 1000;
    const lifetime = { ttlSeconds, ageSeconds, renewalShare, renewable: lease?.renewable ?? false };
    if (lease === undefined) {
      const held: Held = { secret, certificate, limitMs: endMs, due: new AbortController() };
      const adopt = (): Promise<void> => this.#adopt(held, issued.issuedMs);
      return { ...lifetime, superseded: held.due.signal, renew: async () => lifetime, adopt };
    }
    // A lease ends with the token that requested it, so a new login needs a new lease.
    const due = linkedController(token === session.token ? session.tokenReplaced : AbortSignal.abort());
    const credential = this.#parts.credentials.add({ lease, token, endMs, onEnded: () => due.abort() }, this);
    const held: Held = { secret, certificate, credential, limitMs: Number.POSITIVE_INFINITY, due };
    credential.released.signal.addEventListener("abort", () => due.abort());
    onAbort(due.signal, () => {
      if (token !== session.token) held.token = session.replacedToken;
    });
    // The token has not been looked up yet, and must now be renewed.
    if (!follows) session.keepAlive();
    return {
      ...lifetime,
      superseded: due.signal,
      released: credential.released.signal,
      adopt: () => this.#adopt(held, undefined),
      renew: async (options) => {
        const nowMs = context.clock.monotonicMs();
        const renewed = await lease.renew(options).catch(async (error: unknown) => {
          // A mount that is being moved refuses with the same words.
          if (isUnknownLease(error) && (await lease.lookUp()) === undefined) this.#parts.credentials.end(credential);
          throw error;
        });
        if (!credential.released.signal.aborted) credential.endMs = nowMs + renewed.ttlSeconds * 1000;
        return renewed;
      },
    };
  }

  async #adopt(held: Held, issuedMs: number | undefined): Promise<void> {
    const { around, credentials, saved, key } = this.#parts;
    const { secret, certificate, credential } = held;
    const isWanted = (): boolean => !this.#closed || around.stopped.aborted;
    if (secret !== undefined && isWanted()) await saved.put(key, secret.json, credential?.token, issuedMs);
    const unused = this.#closed ? credential : this.#current?.credential;
    if (!this.#closed) {
      this.#current = held;
      this.#checkError = undefined;
      this.#unverified = undefined;
      this.#scheduleCheck(CHECK_MS_MAX);
      this.#events.onVersion({ secret, certificate, credential, endMs: () => endOf(held) });
    }
    if (unused !== undefined) credentials.release(unused, this);
  }

  #scheduleCheck(delayMs: number): void {
    const { context, follows, pollMs } = this.#parts.around;
    this.#cancelCheck?.();
    if (this.#closed || !follows || !canBeWithdrawn(this.#current ?? {})) return;
    const isRefused = this.#unverified !== undefined && this.#checkError === undefined;
    const pauseMs = isRefused ? CHECK_REFUSED_MS : Math.min(pollMs, delayMs);
    this.#cancelCheck = context.timers.after(pauseMs, () => void this.check());
  }
}

function endOf({ limitMs, credential, token }: Held): number {
  return Math.min(limitMs, credential?.endMs ?? limitMs, token?.endMs ?? limitMs);
}
