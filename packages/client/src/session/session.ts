/** Makes calls with the client's token. With a login method, it keeps that token valid. */
import type { DescMessage, MessageInitShape, MessageShape } from "@strongroom/proto";
import { AbortedError, ClientOptionsError, OutcomeUnknownError } from "../errors.ts";
import type { Caller } from "../transport/caller.ts";
import type { UnaryMethod } from "../transport/channel.ts";
import { isInvalidToken } from "../transport/failure.ts";
import { linkedController } from "../transport/signals.ts";
import type { CallOptions, LoginMethod, WriteOptions } from "../types.ts";
import { type Context, waitFor } from "./context.ts";
import { type Grant, Keeper } from "./keeper.ts";
import { logIn, renewToken } from "./login.ts";
import { isUuidV7, uuidV7 } from "./uuid-v7.ts";

/** Refused calls cause at most one login in this time. */
const LOGIN_INTERVAL_MS = 1000;
/** Servers refuse older idempotency keys. */
const REQUEST_ID_MS = 600_000;

export class Session {
  readonly caller: Caller;
  readonly context: Context;
  readonly #closed = linkedController();
  readonly #keeper: Keeper | undefined;
  /**
   * Writes that may have taken effect, by idempotency key. A key is valid for one token, so a repetition must use the
   * first attempt's token even after a new login.
   */
  readonly #unsettled = new Map<string, { readonly token: string | undefined; readonly error: Error }>();
  #token: string | undefined;
  #tokenReplaced = linkedController();
  #lastRecovery: { readonly startMs: number; readonly login: Promise<void> } | undefined;

  constructor(caller: Caller, identity: LoginMethod | string | undefined, context: Omit<Context, "closed">) {
    this.caller = caller;
    this.context = { ...context, closed: this.#closed.signal };
    if (typeof identity === "function") this.#keeper = new Keeper(this.context, () => this.#logIn(identity));
    else this.#token = identity;
  }

  get token(): string | undefined {
    return this.#token;
  }

  /** Aborts when a login replaces the current token. */
  get tokenReplaced(): AbortSignal {
    return this.#tokenReplaced.signal;
  }

  /** Logs in, if there is a login method. A failure closes the session. */
  async open(options: CallOptions): Promise<void> {
    try {
      if (this.#keeper !== undefined) await waitFor(this.context, this.#keeper.replace(), options);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Makes a call that is harmless to repeat. */
  call<I extends DescMessage, O extends DescMessage>(
    method: UnaryMethod<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions,
  ): Promise<MessageShape<O>> {
    return this.#withToken(options, (token, limits) =>
      this.caller.call(method, request, { write: false, token }, limits),
    );
  }

  /** Makes a call that must take effect only once. */
  write<I extends DescMessage, O extends DescMessage>(
    method: UnaryMethod<I, O>,
    request: MessageInitShape<I> & { readonly requestId: string },
    { atMostOnce = false, ...options }: CallOptions & { readonly atMostOnce?: boolean },
  ): Promise<MessageShape<O>> {
    const { requestId } = request;
    const send = (token: string | undefined, limits: CallOptions): Promise<MessageShape<O>> =>
      this.caller.call(method, request, { write: true, token, requestId, atMostOnce }, limits);
    const earlier = this.#unsettled.get(requestId);
    if (earlier !== undefined) {
      return send(earlier.token, options).catch((error: unknown) => {
        throw isInvalidToken(error) ? earlier.error : error;
      });
    }
    return this.#withToken(options, (token, limits) =>
      send(token, limits).catch((error: unknown) => {
        if (this.#keeper !== undefined && (error instanceof OutcomeUnknownError || error instanceof AbortedError)) {
          this.#unsettled.set(requestId, { token, error });
          this.context.backgroundTimers.after(REQUEST_ID_MS, () => this.#unsettled.delete(requestId));
        }
        throw error;
      }),
    );
  }

  /** The caller's idempotency key, or a new one. Throws `ClientOptionsError`. */
  requestId({ requestId }: WriteOptions): string {
    if (requestId === undefined) return uuidV7(this.context.clock.wallMs(), this.context.entropy);
    if (!isUuidV7(requestId)) throw new ClientOptionsError("requestId must be a UUIDv7 in lower case");
    return requestId;
  }

  /** Logs in again if `error` says that `token` is invalid. Throws `error` if that does not yield another token. */
  async recover(error: unknown, token: string | undefined, options: CallOptions): Promise<void> {
    if (this.#keeper === undefined || !isInvalidToken(error)) throw error;
    if (token !== this.#token) return;
    const nowMs = this.context.clock.monotonicMs();
    if (this.#lastRecovery === undefined || nowMs - this.#lastRecovery.startMs >= LOGIN_INTERVAL_MS) {
      this.#lastRecovery = { startMs: nowMs, login: this.#keeper.replace() };
    }
    await waitFor(this.context, this.#lastRecovery.login, options);
    if (token === this.#token) throw error;
  }

  close(): void {
    this.#closed.abort();
    this.caller.close();
  }

  async #withToken<T>(
    options: CallOptions,
    send: (token: string | undefined, limits: CallOptions) => Promise<T>,
  ): Promise<T> {
    const { clock, deadlineMs } = this.context;
    const endMs = clock.monotonicMs() + (options.deadlineMs ?? deadlineMs);
    const token = this.#token;
    try {
      return await send(token, options);
    } catch (error) {
      const rest = (): CallOptions => ({
        signal: options.signal,
        deadlineMs: Math.max(1, endMs - clock.monotonicMs()),
      });
      await this.recover(error, token, rest());
      return send(this.#token, rest());
    }
  }

  /** The previous token is left to expire: running calls and its leases still depend on it. */
  async #logIn(method: LoginMethod): Promise<Grant> {
    const { token, ...lifetime } = await logIn(this.caller, method, this.context);
    return {
      ...lifetime,
      renew: (options) => renewToken(this.caller, token, options),
      adopt: () => {
        if (token === this.#token) return;
        const replaced = this.#tokenReplaced;
        this.#token = token;
        this.#tokenReplaced = linkedController();
        replaced.abort();
      },
    };
  }
}
