/** Makes gRPC calls with the client's token. With a login method, it keeps that token valid. */

import type { DescMessage, MessageInitShape, MessageShape } from "@strongroom/proto";
import { AbortedError, ClientOptionsError, OutcomeUnknownError } from "../errors.ts";
import { checkToken } from "../settings.ts";
import type { Caller } from "../transport/caller.ts";
import type { UnaryMethod } from "../transport/channel.ts";
import { isInvalidToken } from "../transport/failure.ts";
import { isUuidV7, uuidV7 } from "../transport/uuid-v7.ts";
import type { CallOptions, LoginMethod, WriteOptions } from "../types.ts";
import { type Context, waitFor } from "./context.ts";
import { grpcTokenCalls } from "./grpc-token-calls.ts";
import { Keeper } from "./keeper.ts";
import { logIn } from "./login.ts";
import { TokenSession } from "./token-session.ts";

/** Refused calls cause at most one login in this time. */
const LOGIN_INTERVAL_MS = 1000;
/** Servers refuse older idempotency keys. */
const REQUEST_ID_MS = 600_000;

export class Session extends TokenSession {
  readonly caller: Caller;
  readonly #keeper: Keeper | undefined;
  /**
   * Writes that may have taken effect, by idempotency key. A key is valid for one token, so a repetition must use the
   * first attempt's token even after a new login.
   */
  readonly #unsettled = new Map<string, { readonly token: string | undefined; readonly error: Error }>();
  #lastRecovery: { readonly startMs: number; readonly login: Promise<void> } | undefined;
  readonly #storedToken: (() => string | undefined) | undefined;

  /** `storedToken` reads the file again from which the token in `identity` came. */
  constructor(
    caller: Caller,
    identity: LoginMethod | string | undefined,
    context: Omit<Context, "closed">,
    storedToken?: () => string | undefined,
  ) {
    super(typeof identity === "function" ? undefined : identity, context);
    this.caller = caller;
    this.#storedToken = storedToken;
    if (typeof identity !== "function") return;
    const calls = grpcTokenCalls(caller);
    this.#keeper = new Keeper(this.context, async () =>
      this.grantOf(await logIn(calls, identity, this.context, this.refusals), calls),
    );
    void this.followFile(identity, this.#keeper);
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
    return this.withToken(options, (token, limits) =>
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
    return this.withToken(options, (token, limits) =>
      send(token, limits).catch((error: unknown) => {
        const mayChangeToken = this.#keeper !== undefined || this.#storedToken !== undefined;
        if (mayChangeToken && (error instanceof OutcomeUnknownError || error instanceof AbortedError)) {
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

  override async recover(error: unknown, token: string | undefined, options: CallOptions): Promise<void> {
    if (!isInvalidToken(error)) throw error;
    if (token !== this.token) return;
    if (this.#keeper === undefined) {
      const stored = this.#storedToken?.();
      if (stored === undefined || stored === token) throw error;
      checkToken(stored);
      return this.adopt(stored, { hasLimitedUses: false });
    }
    const nowMs = this.context.clock.monotonicMs();
    if (this.#lastRecovery === undefined || nowMs - this.#lastRecovery.startMs >= LOGIN_INTERVAL_MS) {
      this.#lastRecovery = { startMs: nowMs, login: this.#keeper.replace() };
    }
    await waitFor(this.context, this.#lastRecovery.login, options);
    if (token === this.token) throw error;
  }

  override close(): void {
    super.close();
    this.caller.close();
  }
}
