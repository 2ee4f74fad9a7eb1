/** A session over HTTP for programs that run unattended: it logs in in the background, and tries until that succeeds. */
import { asError, sleep } from "@strongroom/runtime";
import { ClientOptionsError } from "../errors.ts";
import { checkNamespace } from "../settings.ts";
import type { StreamLimits } from "../transport/failover.ts";
import { isInvalidToken } from "../transport/failure.ts";
import type { ApiReply, ApiRequest, HttpCaller } from "../transport/http-caller.ts";
import { linkedController } from "../transport/signals.ts";
import type { CallOptions, JsonObject, LoginMethod } from "../types.ts";
import { type Context, waitFor } from "./context.ts";
import { ENDLESS, httpTokenCalls } from "./http-token-calls.ts";
import { type Backoff, type Grant, Keeper } from "./keeper.ts";
import { type Login, logIn, type TokenCalls } from "./login.ts";
import type { Lifetime } from "./renewals.ts";
import { type ResumeOptions, resume } from "./resume.ts";
import { TokenSession } from "./token-session.ts";

export interface HttpIdentity {
  /** Without a method, requests carry no token. */
  readonly method: LoginMethod | undefined;
  /** The namespace of the login, if it is not the connection's. */
  readonly namespace: string | undefined;
  /** A token that an earlier process created. It is used in place of the first login if it is still valid. */
  readonly savedToken: string | undefined;
  readonly backoff: Backoff | undefined;
  /** An existing token is not looked up, and so not renewed, before `keepAlive`. That saves one of its uses. */
  readonly defersLookup: boolean;
  /** Called when the session has a new token. One that a login created is renewed until `release`, also once it is replaced. */
  readonly onLogin: (login: Login, release: () => void) => void;
  readonly onRenewal: () => void;
  /** Called after each failed login, also if a refusal was only remembered. */
  readonly onFailure?: ((error: Error) => void) | undefined;
}

interface TokenLife {
  /** The monotonic time at which the token ends. A renewal moves it. */
  endMs: number;
  /** Aborts when the token needs no further renewal. */
  readonly released: AbortController;
}

/**
 * What the session knows about its token. A login leads from each state to `active`, but the first one may lead to `unchecked`.
 * A refused lookup leads from these two to `refused`. In `initial` and `refused`, the keeper tries to log in, and calls wait for it.
 */
type TokenState =
  /** No login has succeeded, so `token` is undefined. `savedToken` is tried first, until the server has judged it. */
  | { readonly kind: "initial"; readonly savedToken: string | undefined }
  /** `token` was given, and its lookup is deferred. It counts as endless, and is not renewed. */
  | ({ readonly kind: "unchecked" } & HeldToken)
  /** The server has accepted `token`. Its life may be over, and a login may run to replace it. */
  | ({ readonly kind: "active" } & HeldToken)
  /** The server has refused `token`. The next login begins no sooner than `LOGIN_INTERVAL_MS` after `loginMs`. */
  | ({ readonly kind: "refused" } & HeldToken);

type UsableState = Extract<TokenState, { kind: "unchecked" | "active" }>;

interface HeldToken {
  readonly life: TokenLife;
  /** The monotonic time at which the login has succeeded. */
  readonly loginMs: number;
  /** The life of the token before this one. It is over if there was none, or if the server had refused it. */
  readonly replaced: Pick<TokenLife, "endMs">;
}

/** The running or next login. */
interface Attempt {
  /** Resolves when it has succeeded or failed, or the session closes. */
  readonly ended: PromiseWithResolvers<void>;
  /** The error of the attempt before it, if that has failed. */
  readonly previousError: Error | undefined;
}

const ENDED = { endMs: Number.NEGATIVE_INFINITY } as const;
/** A server that refuses each new token at once must not cause a flood of logins. */
const LOGIN_INTERVAL_MS = 1000;

export class HttpSession extends TokenSession {
  readonly caller: HttpCaller;
  readonly #identity: HttpIdentity;
  readonly #calls: TokenCalls;
  readonly #keeper: Keeper | undefined;
  #state: TokenState;
  #attempt: Attempt = { ended: Promise.withResolvers(), previousError: undefined };
  /** The running lookup, which simultaneous calls of `verify` share. */
  #verifying: Promise<void> | undefined;

  /** Starts to log in. Throws `ClientOptionsError`. */
  constructor(caller: HttpCaller, identity: HttpIdentity, context: Omit<Context, "closed" | "deadlineMs">) {
    super(undefined, { ...context, deadlineMs: caller.deadlineMs });
    const { method, namespace, savedToken, backoff } = identity;
    checkNamespace(namespace);
    this.caller = caller;
    this.#identity = identity;
    this.#calls = httpTokenCalls(caller, namespace);
    this.#state = { kind: "initial", savedToken };
    if (method === undefined) return;
    this.#keeper = new Keeper(
      this.context,
      () => this.#acquire(method),
      (error) => (this.refusals.awaitsCredential(error) ? undefined : backoff),
    );
    this.#keeper.insist();
    void this.followFile(method, this.#keeper);
  }

  /** True while the session has a token that has not ended. */
  get isAuthenticated(): boolean {
    return isUsable(this.#state) && this.context.clock.monotonicMs() < this.#state.life.endMs;
  }

  /** The token before the current one. Its end is a monotonic time, which moves with its renewals. */
  get replacedToken(): { readonly endMs: number } {
    return this.#state.kind === "initial" ? ENDED : this.#state.replaced;
  }

  /** The failure of the last login, until one succeeds. */
  get loginError(): Error | undefined {
    return this.#attempt.previousError;
  }

  /** Resolves once there is a token that the server has not refused. Throws the error of the last login, if it failed. */
  async authenticated(options: CallOptions = {}): Promise<void> {
    if (this.#keeper === undefined) return;
    if (!isUsable(this.#state) && this.loginError === undefined) await this.nextLogin(options);
    if (!isUsable(this.#state)) throw this.loginError ?? new ClientOptionsError("this client is closed");
  }

  /** Resolves when the running or next login has succeeded or failed, or the session closes. */
  nextLogin(options: CallOptions = {}): Promise<void> {
    return this.context.closed.aborted
      ? Promise.resolve()
      : waitFor(this.context, this.#attempt.ended.promise, options);
  }

  /** Logs in again, although the token may still be valid. */
  logInAgain(): void {
    this.#keeper?.insist();
  }

  /** Begins to renew a token whose lookup was deferred. */
  keepAlive(): void {
    if (this.#state.kind === "unchecked") this.logInAgain();
  }

  /** Makes a request as `HttpCaller.call` does. The reply names the token that was used. */
  async call(
    request: ApiRequest,
    options: CallOptions = {},
  ): Promise<ApiReply & { readonly token: string | undefined }> {
    const limits = { signal: this.context.closed, ...options };
    await this.authenticated(limits);
    return this.withToken(limits, async (token, rest) => ({
      ...(await this.caller.call({ ...request, token }, rest)),
      token,
    }));
  }

  /** Yields the messages of a stream through failovers and logins. `request` is called for each connection. */
  async *stream(request: () => ApiRequest, options: ResumeOptions): AsyncGenerator<JsonObject, void> {
    await this.authenticated({ signal: options.signal });
    yield* resume(this, ({ token, ...limits }) => this.#connect({ ...request(), token }, limits), options);
  }

  /** Asks the server whether the token is still valid, and starts a login if it is not. Throws if it cannot tell. */
  verify(): Promise<void> {
    const { token } = this;
    if (token === undefined || !isUsable(this.#state)) return Promise.resolve();
    this.#verifying ??= this.#verify(token).finally(() => {
      this.#verifying = undefined;
    });
    return this.#verifying;
  }

  override async recover(error: unknown, token: string | undefined, options: CallOptions): Promise<void> {
    if (!isInvalidToken(error)) throw error;
    // A valid token is refused with the same words in a namespace that it may not enter.
    if (token === this.token) await waitFor(this.context, this.verify(), options);
    await this.authenticated(options);
    if (token === this.token) throw error;
  }

  override close(): void {
    super.close();
    this.caller.close();
    this.#attempt.ended.resolve();
  }

  /** Returns when the token is replaced: the stream would end with the old one, and the new one may have other policies. */
  async *#connect(request: ApiRequest, limits: StreamLimits): AsyncGenerator<JsonObject, void> {
    const replaced = this.tokenReplaced;
    const end = linkedController(limits.signal, replaced);
    try {
      yield* this.caller.stream(request, { ...limits, signal: end.signal });
    } catch (error) {
      if (!replaced.aborted || limits.signal.aborted) throw error;
    } finally {
      end.abort();
    }
  }

  async #verify(token: string): Promise<void> {
    try {
      await this.#calls.lookUp(token, { signal: this.context.closed });
    } catch (error) {
      if (!isInvalidToken(error)) throw error;
      if (token !== this.token) return;
      if (isUsable(this.#state)) this.#state = { ...this.#state, kind: "refused" };
      this.logInAgain();
    }
  }

  async #acquire(method: LoginMethod): Promise<Grant> {
    const { clock, timers, closed } = this.context;
    const pauseMs = this.#state.kind === "refused" ? this.#state.loginMs + LOGIN_INTERVAL_MS - clock.monotonicMs() : 0;
    if (pauseMs > 0) await sleep(timers, pauseMs, closed);
    const startMs = clock.monotonicMs();
    const defers = this.#identity.defersLookup && this.#state.kind === "initial";
    let kind: UsableState["kind"] = "active";
    const skipLookup = async (): Promise<Lifetime> => {
      kind = "unchecked";
      return ENDLESS;
    };
    const calls = defers ? { ...this.#calls, lookUp: skipLookup } : this.#calls;
    try {
      const login = (await this.#resume()) ?? (await logIn(calls, method, this.context, this.refusals));
      return this.#grant(login.created ? login : await this.#renewedAtOnce(login), kind, startMs);
    } catch (error) {
      const failure = asError(error);
      this.#endAttempt(failure);
      if (!closed.aborted) this.#identity.onFailure?.(failure);
      throw failure;
    }
  }

  /** A token that was given may have little of its TTL left. A failure leaves the renewal to the keeper. */
  async #renewedAtOnce(login: Login): Promise<Login> {
    if (!login.renewable || login.token === this.token) return login;
    return { ...login, ...(await this.#calls.renew(login.token, { signal: this.context.closed }).catch(() => login)) };
  }

  async #resume(): Promise<Login | undefined> {
    const token = this.#state.kind === "initial" ? this.#state.savedToken : undefined;
    if (token === undefined) return undefined;
    const lifetime = await this.#calls.lookUp(token, { signal: this.context.closed }).catch((error: unknown) => {
      if (!isInvalidToken(error)) throw error;
    });
    this.#state = { kind: "initial", savedToken: undefined };
    return lifetime ? { ...lifetime, token, created: true } : undefined;
  }

  #grant(login: Login, kind: UsableState["kind"], startMs: number): Grant {
    const { clock } = this.context;
    const grant = this.grantOf(login, this.#calls);
    const life: TokenLife = { endMs: startMs + login.ttlSeconds * 1000, released: linkedController() };
    return {
      ...grant,
      ...(login.created && { released: life.released.signal }),
      renew: async (options) => {
        const nowMs = clock.monotonicMs();
        const lifetime = await grant.renew(options);
        life.endMs = nowMs + lifetime.ttlSeconds * 1000;
        this.#identity.onRenewal();
        return lifetime;
      },
      adopt: () => {
        const isNew = login.token !== this.token;
        this.#state = { kind, life, loginMs: clock.monotonicMs(), replaced: this.#retire({ isReplaced: isNew }) };
        this.#endAttempt(undefined);
        void grant.adopt();
        if (isNew) this.#identity.onLogin(login, () => life.released.abort());
      },
    };
  }

  /** Ends the renewals of the present token, unless it is replaced while it works. Returns the life of the last replaced token. */
  #retire({ isReplaced }: { readonly isReplaced: boolean }): HeldToken["replaced"] {
    const state = this.#state;
    if (state.kind === "initial") return ENDED;
    if (isReplaced && isUsable(state)) return state.life;
    state.life.released.abort();
    return isReplaced ? ENDED : state.replaced;
  }

  #endAttempt(error: Error | undefined): void {
    this.#attempt.ended.resolve();
    this.#attempt = { ended: Promise.withResolvers(), previousError: error };
  }
}

function isUsable(state: TokenState): state is UsableState {
  return state.kind === "unchecked" || state.kind === "active";
}
