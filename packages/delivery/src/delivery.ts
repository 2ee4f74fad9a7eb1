/** Keeps a set of secrets current for one login. */
import {
  type ApiRequest,
  allowsDiscovery,
  type CallOptions,
  ClientOptionsError,
  type ConsumerName,
  type HeldSecret,
  HttpCaller,
  HttpSession,
  type JsonObject,
  linkedController,
  type RawReply,
  type RawRequest,
  refusalOf,
  waitFor,
} from "@strongroom/client/http";
import { HttpClient } from "@strongroom/network/http";
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import type { Consumer } from "./consumer.ts";
import { Credentials } from "./credentials.ts";
import { LeaseWatch } from "./lease-watch.ts";
import { Outage } from "./outage.ts";
import { Reports } from "./reports.ts";
import { parseState, SavedState } from "./saved-state.ts";
import { Sources } from "./sources.ts";
import { Subscriber } from "./subscription.ts";
import type { Surroundings } from "./surroundings.ts";
import type { DeliveryOptions, DeliveryParts, DeliveryStatus, SecretOptions, Subscription } from "./types.ts";

type CloseOptions = Readonly<Partial<Record<"revoke" | "withdraw" | "passedOn", boolean>>>;

const OVERLAP_MS = 30_000;
export const POLL_MS = 300_000;
const BACKOFF_MS_MAX = 10_000;
/** How long `close` waits for requests that may be issuing a credential. */
const CLOSE_WAIT_MS = 2000;

/**
 * ```ts
 * const delivery = new Delivery({ connection: { addresses }, login: auth.approle({ roleId, secretId }) });
 * delivery.subscribe({
 *   render: async (reader) => (await reader.secret("database/creds/app"))?.data,
 *   deliver: (credential) => switchPool(credential),
 * });
 * ```
 */
export class Delivery {
  readonly #options: DeliveryOptions;
  readonly #stop = linkedController();
  readonly #around: Surroundings;
  readonly #saved: SavedState;
  readonly #credentials: Credentials;
  readonly #sources: Sources;
  readonly #leaseWatch: LeaseWatch | undefined;
  readonly #subscribers = new Set<Pick<Subscriber<unknown>, "retry" | "close">>();
  /** True once other programs may have received the token or used it. */
  #sharesToken: boolean;
  /** The attempts to hand tokens to `onToken`, one after the other. The last one resolves with its error, if any. */
  #announcing: Promise<Error | undefined> = Promise.resolve(undefined);
  #closing: Promise<void> | undefined;

  /** Starts to log in, and tries again until it is closed. Throws `ClientOptionsError`. */
  constructor(options: DeliveryOptions, parts: Partial<DeliveryParts> = {}) {
    const { clock = nodeClock, timers = nodeTimers, random = nodeRandom, entropy = nodeEntropy } = parts;
    const { http = () => new HttpClient() } = parts;
    const { overlapMs = OVERLAP_MS, pollMs = POLL_MS, follows = true, login, onActivity } = options;
    if (!(overlapMs >= 0 && pollMs > 0)) throw new ClientOptionsError("overlapMs and pollMs must be positive");
    const restored = parseState(options);
    const note: Surroundings["note"] = (kind, path) => onActivity?.({ kind, path });
    const session = new HttpSession(
      new HttpCaller(options.connection, { clock, timers, random, entropy, http }),
      {
        method: login,
        namespace: options.loginNamespace,
        savedToken: restored?.token,
        backoff: options.loginBackoff,
        defersLookup: !follows,
        onLogin: ({ token, created }, release) => this.#loggedIn(token, created, release),
        onFailure: options.onLoginFailure,
        onRenewal: () => note("renew", "auth/token"),
      },
      { clock, timers, backgroundTimers: timers, random, entropy, report: (error) => options.onError?.(error) },
    );
    this.#options = options;
    this.#sharesToken = options.onToken !== undefined;
    const reports = new Reports(session, options);
    this.#around = {
      session,
      reports,
      context: session.context,
      stopped: this.#stop.signal,
      outage: new Outage(clock),
      overlapMs,
      pollMs,
      follows,
      renewalShare: options.renewalShare,
      note,
      onWrite: options.onWrite,
    };
    this.#saved = new SavedState(this.#around, options, restored);
    this.#credentials = new Credentials(this.#around);
    this.#sources = new Sources(this.#around, this.#credentials, this.#saved);
    if (login !== undefined && follows) this.#leaseWatch = new LeaseWatch(this.#around, this.#credentials);
  }

  get token(): string | undefined {
    return this.#around.session.token;
  }

  get consumerName(): ConsumerName | undefined {
    return this.#options.consumer;
  }

  get status(): DeliveryStatus {
    const { isAuthenticated: authenticated, loginError } = this.#around.session;
    const watches = this.#sources.connectedWatches + Number(this.#leaseWatch?.isConnected === true);
    return {
      authenticated,
      loginError,
      watches,
      leases: this.#credentials.size,
      isReporting: this.#around.reports.isActive,
    };
  }

  /** Resolves once there is a token and `onToken` has accepted it. Rejects if the next attempt fails. */
  async authenticated(): Promise<void> {
    const { session } = this.#around;
    if (this.#options.login !== undefined && !session.isAuthenticated) await session.nextLogin();
    await session.authenticated();
    const error = await this.#announcing;
    if (error !== undefined) throw error;
  }

  /** Logs in again, as after a change of the login's credentials. All leases are then replaced. */
  logInAgain(): void {
    this.#around.session.logInAgain();
  }

  /** Throws `ClientOptionsError` if the delivery is closed. */
  subscribe<Value>(consumer: Consumer<Value>): Subscription {
    if (this.#stop.signal.aborted) throw new ClientOptionsError("the delivery is closed");
    const subscriber: Subscriber<Value> = new Subscriber(this.#around, this.#sources, consumer, () =>
      this.#subscribers.delete(subscriber),
    );
    this.#subscribers.add(subscriber);
    return subscriber;
  }

  /** Reports versions that no subscription has delivered, such as those of a cache, in place of those of the last call. */
  report(secrets: readonly HeldSecret[]): void {
    this.#around.reports.set(this, undefined, secrets);
  }

  /** Returns the path that a reader reads for `path`, such as `secret/data/app` for `secret/app`. */
  async resolve(path: string, options: SecretOptions = {}): Promise<string> {
    return (await this.#sources.mounts.secret(path, undefined, options)).request.path;
  }

  /** Returns the path that a reader lists for `folder`, such as `secret/metadata/app/` for `secret/app/`. */
  async resolveFolder(folder: string): Promise<string> {
    return (await this.#sources.mounts.list(folder)).request.path;
  }

  /** Makes a request that is harmless to repeat, such as a decryption, and returns the body. Throws `CallError`. */
  async call(request: Pick<ApiRequest, "method" | "path" | "data">, options: CallOptions = {}): Promise<JsonObject> {
    return (await this.#around.session.call(request, options)).body;
  }

  /**
   * Sends a request with failover, and returns the response whatever its status. With `authenticate` it carries the
   * delivery's token, and is repeated after a new login if that token has ended. Throws `CallError` if no node answers.
   */
  async send(request: RawRequest, options: CallOptions & { readonly authenticate?: boolean } = {}): Promise<RawReply> {
    const { session } = this.#around;
    if (options.authenticate !== true) return session.caller.forward(request, options);
    this.#sharesToken = true;
    const send = (): Promise<RawReply> => {
      const headers = { ...request.headers, "x-vault-token": session.token ?? "" };
      return session.caller.forward({ ...request, headers }, options);
    };
    await session.authenticated(options);
    const { token } = session;
    const reply = await send();
    if (reply.status !== 403 || refusalOf(reply).subcode !== "invalid_token") return reply;
    await session.verify();
    await session.authenticated(options);
    return session.token === token ? reply : send();
  }

  /**
   * Stops all work and saves the state. With `revoke` it also revokes its leases, and the token unless that was given to
   * it. With `withdraw` it reports that the delivered values are no longer in use, and with `passedOn` that another
   * program may keep them. Idempotent.
   */
  close(options: CloseOptions = {}): Promise<void> {
    this.#closing ??= this.#close(options);
    return this.#closing;
  }

  async #close({ revoke = false, withdraw = false, passedOn = false }: CloseOptions): Promise<void> {
    const { session, context } = this.#around;
    this.#stop.abort();
    const reported = this.#around.reports.close({ withdraw, passedOn });
    const running = this.#sources.close();
    for (const subscriber of this.#subscribers) void subscriber.close();
    await waitFor(context, running, { deadlineMs: CLOSE_WAIT_MS }).catch(() => undefined);
    await reported;
    if (revoke) {
      await this.#credentials.revokeAll();
      this.#saved.clear();
    }
    session.close();
    await this.#saved.save();
  }

  #loggedIn(token: string, created: boolean, release: () => void): void {
    if (this.#stop.signal.aborted) return;
    this.#around.note("login", "auth/token");
    const { discover = this.#around.follows, onDiscoveryProblem } = this.#options;
    if (discover && allowsDiscovery(process.env))
      this.#around.session.caller.discover(() => this.token, onDiscoveryProblem);
    const namespace = this.#options.loginNamespace;
    if (created) void this.#credentials.keepToken(token, { namespace, isShared: () => this.#sharesToken, release });
    void this.#announce(token, this.#saved.setToken(created ? token : undefined));
    this.#around.reports.repeat();
    for (const subscriber of this.#subscribers) subscriber.retry();
  }

  async #announce(token: string, saved: Promise<void>): Promise<void> {
    const { session, context, stopped } = this.#around;
    const isCurrent = (): boolean => token === session.token && !stopped.aborted;
    const attempt = async (): Promise<undefined> => {
      await saved;
      if (isCurrent()) await this.#options.onToken?.(token);
    };
    for (let failures = 0; isCurrent(); failures++) {
      this.#announcing = this.#announcing.then(attempt).catch(asError);
      const error = await this.#announcing;
      if (error === undefined) break;
      context.report(error, attempt);
      await sleep(context.timers, backoffMs(context, { failures, maxMs: BACKOFF_MS_MAX }), stopped);
    }
    context.recovered?.(attempt);
  }
}
