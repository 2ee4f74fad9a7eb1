/** The part of a session that is the same for gRPC and HTTP: its token, and calls that survive the token's end. */
import { sleep } from "@strongroom/runtime";
import type { CallLimits } from "../transport/failover.ts";
import { linkedController } from "../transport/signals.ts";
import type { CallOptions, LoginMethod } from "../types.ts";
import { Causes } from "./causes.ts";
import type { Context } from "./context.ts";
import type { Grant, Keeper } from "./keeper.ts";
import type { Login, TokenCalls } from "./login.ts";
import { Refusals } from "./refusals.ts";

const TOKEN_FILE_POLL_MS = 2000;

export abstract class TokenSession {
  readonly context: Context;
  protected readonly refusals: Refusals;
  readonly #closed = linkedController();
  #token: string | undefined;
  #hasLimitedUses = false;
  #tokenReplaced = linkedController();

  constructor(token: string | undefined, context: Omit<Context, "closed">) {
    const causes = new Causes();
    this.context = {
      ...context,
      closed: this.#closed.signal,
      report: (error, task) => {
        if (causes.isNew(error, task)) context.report(error);
      },
      recovered: (task) => causes.forget(task),
    };
    this.refusals = new Refusals(context);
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
    options: CallLimits,
    send: (token: string | undefined, limits: CallLimits) => Promise<T>,
  ): Promise<T> {
    const { clock, deadlineMs } = this.context;
    const endMs = clock.monotonicMs() + (options.deadlineMs ?? options.softDeadlineMs ?? deadlineMs);
    const token = this.#token;
    try {
      return await send(token, options);
    } catch (error) {
      const { signal } = options;
      const leftMs = (): number => Math.max(1, endMs - clock.monotonicMs());
      await this.recover(error, token, { signal, deadlineMs: leftMs() });
      const rest = options.deadlineMs === undefined ? { softDeadlineMs: leftMs() } : { deadlineMs: leftMs() };
      return send(this.#token, { signal, ...rest });
    }
  }

  /** Takes each new token from the method's file, if it has one, until the session closes. */
  protected async followFile(method: LoginMethod, keeper: Keeper): Promise<void> {
    const { backgroundTimers, closed } = this.context;
    while (method.followsFile === true && !closed.aborted) {
      await sleep(backgroundTimers, TOKEN_FILE_POLL_MS, closed);
      // The token stays in use while its file is missing.
      const given = await method().catch(() => undefined);
      if (given !== undefined && "token" in given && given.token !== this.#token) keeper.insist();
    }
  }

  /** The previous token stays valid: running calls and its leases still depend on it. */
  protected grantOf({ token, ttlSeconds, renewable, hasLimitedUses = false }: Login, calls: TokenCalls): Grant {
    return {
      ttlSeconds,
      renewable,
      renew: (options) => calls.renew(token, options),
      adopt: () => this.adopt(token, { hasLimitedUses }),
    };
  }

  protected adopt(token: string, { hasLimitedUses }: { readonly hasLimitedUses: boolean }): void {
    this.#hasLimitedUses = hasLimitedUses;
    if (token === this.#token) return;
    const replaced = this.#tokenReplaced;
    this.#token = token;
    this.#tokenReplaced = linkedController();
    replaced.abort();
  }
}
