/** Tells the cluster which versions of its secrets one consumer has delivered, over either transport. */
import { backoffMs, type Cancel } from "@strongroom/runtime";
import { CallError } from "../errors.ts";
import { isInvalidToken } from "../transport/failure.ts";
import { TIMER_MS_MAX } from "../transport/signals.ts";
import type { CallOptions, ConsumerName, JsonObject } from "../types.ts";
import { waitFor } from "./context.ts";
import type { TokenSession } from "./token-session.ts";

/** One secret as `sys/consumer-reports` takes it. With a `path` that ends in a slash, a folder whose secrets are all in use. */
export interface HeldSecret {
  readonly path: string;
  readonly version?: number | undefined;
  readonly time?: string | undefined;
  readonly username?: string | undefined;
  readonly digest?: string | undefined;
  /** True if the consumer keeps a value of this version that the secret has lost. */
  readonly kept?: boolean | undefined;
}

/** Writes to a path, and returns the `data` of the response. */
type Post = (path: string, body: JsonObject, options: CallOptions) => Promise<JsonObject>;

const PATHS_PER_CALL = 256;
const REFRESH_MS = 600_000;
/** The changes of this time share a call. */
const GATHER_MS = 100;
const RETRY = { minMs: 1000, maxMs: 60_000 } as const;
const CLOSE_WAIT_MS = 2000;

/** No failure is passed on: a cluster that takes no reports serves its consumers all the same. */
export class Reporter {
  readonly #session: TokenSession;
  readonly #name: ConsumerName;
  readonly #post: Post;
  /** The versions of each path by their holders, in the order in which they were taken. */
  readonly #held = new Map<string, Map<unknown, HeldSecret>>();
  /** The paths whose version the cluster may not know. */
  readonly #due = new Set<string>();
  /** The paths that the consumer has given up. Another path without a holder was abandoned. */
  readonly #released = new Set<string>();
  #sending: Promise<void> = Promise.resolve();
  #cancelSend: Cancel | undefined;
  #cancelRefresh: Cancel | undefined;
  #isPosting = false;
  #refreshMs = REFRESH_MS;
  #failures = 0;
  /** True after the cluster has refused a call, as Vault does. Only a refresh or a login tries again. */
  #isRefused = false;
  /** A token whose uses a report would spend. */
  #limitedToken: string | undefined;
  #isClosed = false;
  #isPassedOn = false;

  constructor(session: TokenSession, name: ConsumerName, post: Post) {
    this.#session = session;
    this.#name = name;
    this.#post = post;
  }

  /** True if it has nothing to report, now or later. */
  get isIdle(): boolean {
    return this.#held.size === 0 && this.#due.size === 0 && !this.#isPosting;
  }

  /** Records the version that `holder` uses, or with undefined that it uses none. Of several, the oldest is reported. */
  hold(holder: unknown, path: string, secret: HeldSecret | undefined): void {
    const holders = this.#held.get(path) ?? new Map<unknown, HeldSecret>();
    if (this.#isClosed || JSON.stringify(holders.get(holder)) === JSON.stringify(secret)) return;
    holders.delete(holder);
    if (secret !== undefined) holders.set(holder, secret);
    if (holders.size > 0) this.#held.set(path, holders);
    else this.#held.delete(path);
    if (holders.size > 0) this.#released.delete(path);
    else this.#released.add(path);
    this.#due.add(path);
    // A consumer that loses its access before its first report is known only by its read.
    this.#sendIn(this.#cancelRefresh === undefined && !this.#isPosting ? 0 : GATHER_MS);
  }

  /** Stops refreshing what `holder` has reported, without withdrawing it. The cluster then calls the consumer silent. */
  abandon(holder: unknown, path: string): void {
    const holders = this.#held.get(path);
    if (holders?.delete(holder) !== true || holders.size > 0) return;
    this.#held.delete(path);
    this.#due.delete(path);
  }

  /** Reports all secrets again. A login calls this, because the token before it may have been unable to report. */
  repeat(): void {
    // The refusal may have been that of a login.
    this.#isRefused = false;
    for (const path of this.#held.keys()) this.#due.add(path);
    this.#sendIn(GATHER_MS);
  }

  /**
   * Sends what is due, waiting two seconds at most. With `withdraw`, it reports that no secret is in use any more, and with
   * `passedOn` that another program may keep the values.
   */
  async close(options: { readonly withdraw: boolean; readonly passedOn?: boolean }): Promise<void> {
    this.#isClosed = true;
    this.#cancelSend?.();
    this.#cancelRefresh?.();
    const leave = async (): Promise<void> => {
      // The cluster ignores the withdrawal of a report that it has not got, and would list the consumer as a reader.
      await this.#send();
      if (!options.withdraw) return;
      this.#isPassedOn = options.passedOn === true;
      for (const path of this.#held.keys()) for (const paths of [this.#due, this.#released]) paths.add(path);
      this.#held.clear();
      await this.#send();
    };
    await waitFor(this.#session.context, leave(), { deadlineMs: CLOSE_WAIT_MS }).catch(() => undefined);
  }

  #sendIn(delayMs: number): void {
    if (this.#isClosed || this.#isRefused || this.#due.size === 0) return;
    this.#cancelSend ??= this.#session.context.backgroundTimers.after(delayMs, () => {
      this.#cancelSend = undefined;
      void this.#send();
    });
  }

  /** Calls never overlap, so an older version cannot overtake a newer one. */
  #send(): Promise<void> {
    this.#sending = this.#sending.then(() => this.#sendDue());
    return this.#sending;
  }

  async #sendDue(): Promise<void> {
    const session = this.#session;
    while (this.#due.size > 0 && !this.#isRefused && !session.context.closed.aborted) {
      const { token } = session;
      if (session.hasLimitedUses || (token !== undefined && token === this.#limitedToken)) return;
      const paths = [...this.#due].slice(0, PATHS_PER_CALL);
      for (const path of paths) this.#due.delete(path);
      const body = this.#reportOf(paths);
      this.#isPosting = true;
      try {
        const data = await this.#post("sys/consumer-reports", body, { signal: session.context.closed });
        const seconds = data["refresh_seconds"];
        this.#failures = 0;
        for (const path of body.released) if (!this.#due.has(path)) this.#released.delete(path);
        if (seconds === 0) this.#limitedToken = token;
        else if (typeof seconds === "number")
          this.#refreshMs = Math.ceil(Math.min(Math.max(seconds, 1) * 1000, TIMER_MS_MAX / 2));
        this.#startRefreshes();
      } catch (error) {
        this.#failed(error, paths);
        return;
      } finally {
        this.#isPosting = false;
      }
    }
  }

  #reportOf(paths: readonly string[]) {
    const held = paths.flatMap((path) => oldest(this.#held.get(path)) ?? []);
    const secrets = held.filter(({ path }) => !path.endsWith("/"));
    const folders = held.map(({ path }) => path).filter((path) => path.endsWith("/"));
    const released = paths.filter((path) => this.#released.has(path));
    const more = { ...(folders.length > 0 && { folders }), ...(this.#isPassedOn && { passed_on: true }) };
    return { ...this.#name, secrets, released, ...more };
  }

  #failed(error: unknown, paths: readonly string[]): void {
    const { context } = this.#session;
    // A login repairs an invalid token.
    if (!isRefusal(error) || isInvalidToken(error)) {
      for (const path of paths) this.#due.add(path);
      this.#sendIn(backoffMs(context, { ...RETRY, failures: this.#failures++ }));
      return;
    }
    this.#isRefused = true;
    this.#startRefreshes();
  }

  /** The first refresh comes at a random time of the period, so consumers that have started together spread evenly. */
  #startRefreshes(): void {
    const { backgroundTimers, random } = this.#session.context;
    const refresh = (): void => {
      this.#cancelRefresh = backgroundTimers.after(this.#refreshMs, refresh);
      this.repeat();
    };
    if (this.#isClosed) return;
    this.#cancelRefresh ??= backgroundTimers.after(REFRESH_MS / 10 + random.below(this.#refreshMs), refresh);
  }
}

const REFUSALS: ReadonlySet<string> = new Set([
  "permission_denied",
  "unsupported_path",
  "unsupported_operation",
  "not_found",
  "invalid_request",
  "invalid_field",
  "invalid_path",
  "legacy_refusal",
  "refused",
]);

function isRefusal(error: unknown): boolean {
  return error instanceof CallError && REFUSALS.has(error.code);
}

function oldest(holders: ReadonlyMap<unknown, HeldSecret> | undefined): HeldSecret | undefined {
  const timeOf = ({ time }: HeldSecret): number => Date.parse(time ?? "") || 0;
  return [...(holders?.values() ?? [])].sort((a, b) => timeOf(a) - timeOf(b))[0];
}
