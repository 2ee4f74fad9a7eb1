/** Keeps the credential or certificate of one request: restores it, renews it, and issues the next one in time. */
import { type Grant, Keeper, linkedController, ResponseError } from "@strongroom/client/http";
import { asError } from "@strongroom/runtime";
import { certificateIn, newValidity, remainingValidity, type Validity } from "./certificates.ts";
import type { Credential, Credentials } from "./credentials.ts";
import { type Lease, leaseOf } from "./leases.ts";
import type { Wanted } from "./mounts.ts";
import { type Response, secretOf } from "./responses.ts";
import type { SavedState } from "./saved-state.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Certificate, Secret } from "./types.ts";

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

/** Undefined if the response is a plain secret. */
export function issuedIn({ around, wanted }: IssuerParts, response: Response): Issued | undefined {
  const { secret, token, serverMs } = response;
  if (secret === undefined || wanted.kvVersion !== undefined) return undefined;
  const lease = leaseOf(around, secret, wanted.request.path);
  const certificate = wanted.request.method === "GET" ? undefined : certificateIn(secret);
  if (lease !== undefined) return { secret, token, lease, certificate, ttlSeconds: lease.ttlSeconds, ageSeconds: 0 };
  if (certificate !== undefined) {
    const validity = newValidity(certificate, { localMs: around.context.clock.wallMs(), serverMs });
    return { secret, token, lease, certificate, ...validity };
  }
  return wanted.once
    ? { secret, token, lease, certificate, ttlSeconds: Number.POSITIVE_INFINITY, ageSeconds: 0 }
    : undefined;
}

/** What an earlier process was issued, if it is still valid: the saved response, or else the `existing` certificate. */
export async function restore(parts: IssuerParts, existing: Certificate | undefined): Promise<Issued | undefined> {
  const { around, saved, key, wanted } = parts;
  const { session, context } = around;
  if (existing === undefined) await session.authenticated();
  const json = saved.restored(key);
  const issued =
    json === undefined ? undefined : issuedIn(parts, { secret: secretOf(json, wanted), token: session.token });
  if (issued?.lease !== undefined) {
    const left = await issued.lease.lookUp();
    if (!left) return undefined;
    const ttlSeconds = Math.max(left, Number.isFinite(issued.ttlSeconds) ? issued.ttlSeconds : 0);
    return { ...issued, ttlSeconds, ageSeconds: ttlSeconds - left };
  }
  if (issued !== undefined && issued.certificate === undefined) return issued;
  for (const certificate of [issued?.certificate, existing]) {
    const validity = certificate && remainingValidity(certificate, context.clock.wallMs());
    if (validity) return { secret: certificate.secret, token: undefined, lease: undefined, certificate, ...validity };
  }
  return undefined;
}

export class Issuer {
  readonly #parts: IssuerParts;
  readonly #events: IssuerEvents;
  readonly #keeper: Keeper;
  #first: Issued | undefined;
  #current: { readonly endMs: number; readonly credential: Credential | undefined } | undefined;
  #closed = false;

  /** `replace` delivers `first`. */
  constructor(parts: IssuerParts, first: Issued, events: IssuerEvents) {
    this.#parts = parts;
    this.#events = events;
    this.#first = first;
    this.#keeper = new Keeper(parts.around.context, (signal) => this.#acquire(signal));
  }

  replace(): Promise<void> {
    return this.#keeper.replace();
  }

  /** Stops renewing, and releases the credential unless the whole delivery closes. */
  close(overlapMs: number): Promise<void> {
    const { around, credentials, saved, key } = this.#parts;
    this.#closed = true;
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
    if (!around.follows) {
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
      signal.throwIfAborted();
    }
    try {
      const issued = issuedIn(this.#parts, await this.#events.request());
      const { path } = this.#parts.wanted.request;
      if (issued === undefined) throw new ResponseError(`${path} no longer returns a credential`);
      around.note("issue", path);
      return this.#grant(issued, startMs);
    } catch (error) {
      const endMs = this.#current?.credential?.endMs ?? this.#current?.endMs ?? 0;
      if (clock.monotonicMs() >= endMs) this.#events.onFailure(asError(error));
      throw error;
    }
  }

  #grant(issued: Issued, startMs: number): Grant {
    const { session, context, follows, renewalShare } = this.#parts.around;
    const { lease, token, ttlSeconds, ageSeconds } = issued;
    const endMs = startMs + (ttlSeconds - ageSeconds) * 1000;
    const lifetime = { ttlSeconds, ageSeconds, renewalShare, renewable: lease?.renewable ?? false };
    if (lease === undefined) {
      return { ...lifetime, renew: async () => lifetime, adopt: () => this.#adopt(issued, endMs, undefined) };
    }
    // A lease ends with the token that requested it, so a new login needs a new lease.
    const due = linkedController(token === session.token ? session.tokenReplaced : AbortSignal.abort());
    const credential = this.#parts.credentials.add({ lease, token, endMs, onEnded: () => due.abort() }, this);
    credential.released.signal.addEventListener("abort", () => due.abort());
    // The token has not been looked up yet, and must now be renewed.
    if (!follows) session.keepAlive();
    return {
      ...lifetime,
      superseded: due.signal,
      released: credential.released.signal,
      adopt: () => this.#adopt(issued, endMs, credential),
      renew: async (options) => {
        const nowMs = context.clock.monotonicMs();
        const renewed = await lease.renew(options);
        if (!credential.released.signal.aborted) credential.endMs = nowMs + renewed.ttlSeconds * 1000;
        return renewed;
      },
    };
  }

  async #adopt({ secret, certificate }: Issued, endMs: number, credential: Credential | undefined): Promise<void> {
    const { around, credentials, saved, key } = this.#parts;
    const isWanted = (): boolean => !this.#closed || around.stopped.aborted;
    if (secret !== undefined && isWanted()) await saved.put(key, secret.json, credential?.token);
    const unused = this.#closed ? credential : this.#current?.credential;
    if (!this.#closed) {
      this.#current = { endMs, credential };
      this.#events.onVersion({ secret, certificate, credential, endMs: () => credential?.endMs ?? endMs });
    }
    if (unused !== undefined) credentials.release(unused, this);
  }
}
