/** The part of a session that is the same for gRPC and HTTP: its token, and calls that survive the token's end. */
import { linkedController } from "../transport/signals.ts";
import type { CallOptions } from "../types.ts";
import type { Context } from "./context.ts";
import type { Grant } from "./keeper.ts";
import type { Login, TokenCalls } from "./login.ts";

export abstract class TokenSession {
  readonly context: Context;
  readonly #closed = linkedController();
  #token: string | undefined;
  #hasLimitedUses = false;
  #tokenReplaced = linkedController();

  constructor(token: string | undefined, context: Omit<Context, "closed">) {
    this.context = { ...context, closed: this.#closed.signal };
    this.#token = token;
  }

  get token(): string | undefined {
    return this.#token;
  }

  /** True if each request is known to spend one of the token's uses. */
  get hasLimitedUses(): boolean {
    return this.#hasLimitedUses;
  }

  /** Aborts when a login replaces the current token. */
  get tokenReplaced(): AbortSignal {
    return this.#tokenReplaced.signal;
  }

  /** Logs in again if `error` says that `token` is invalid. Throws `error` if that does not yield another token. */
  abstract recover(error: unknown, token: string | undefined, options: CallOptions): Promise<void>;

  close(): void {
    this.#closed.abort();
  }

  /** Calls `send`, and once more after a new login if the token has ended. */
  async withToken<T>(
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

  /** The previous token stays valid: running calls and its leases still depend on it. */
  protected grantOf({ token, ttlSeconds, renewable, hasLimitedUses = false }: Login, calls: TokenCalls): Grant {
    return {
      ttlSeconds,
      renewable,
      renew: (options) => calls.renew(token, options),
      adopt: () => {
        this.#hasLimitedUses = hasLimitedUses;
        if (token === this.#token) return;
        const replaced = this.#tokenReplaced;
        this.#token = token;
        this.#tokenReplaced = linkedController();
        replaced.abort();
      },
    };
  }
}
