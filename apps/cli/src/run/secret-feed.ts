/**
 * The secrets of a program, from its start to its end. After the start, failures are reported and retried; none of them
 * stops the program. The cache covers outages, never refusals.
 */

import { isDeepStrictEqual } from "node:util";
import type {
  CallError,
  Delivery,
  DeliveryOptions,
  DeliveryParts,
  Handover,
  LoginMethod,
  PartedReader,
  Reader,
  Rollout,
  Subscription,
} from "@strongroom/delivery";
import { isRetryable } from "@strongroom/delivery";
import { asError, type Cancel, formatDuration, sleep } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { isTemporary, RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import type { CacheFile } from "./cache-file.ts";
import { backgroundText, cannotLogIn, commandError, commandErrorOfLogin, openDelivery } from "./open-delivery.ts";
import { isRefusal, readSource } from "./source-reader.ts";
import { type Renewal, renewValues, type Values } from "./source-values.ts";
import type { Source, SourceOptions, Variables } from "./sources.ts";

interface FeedOptions extends Pick<DeliveryOptions, "consumer" | "follows" | "overlapMs"> {
  readonly connection: Connection;
  readonly login: LoginMethod | undefined;
  readonly sources: readonly Source[];
  readonly names: SourceOptions;
  readonly cache: CacheFile | undefined;
  /** The time for which the start is repeated while the cluster is unavailable. Default: none. */
  readonly startTimeoutMs?: number;
  /** `onChange` cannot give the program new values, so its reports and credentials stay those of its start. */
  readonly keepsFirstValues?: boolean;
  /** A variable that vanishes is removed at once, and not at the next start. */
  readonly appliesRemovals?: boolean;
  /** The program receives the token. */
  readonly sharesToken: boolean;
  readonly openRollout: ((feed: SecretFeed) => Rollout) | undefined;
  readonly warn: (text: string) => void;
  /** Replaces the time and the network in a test. */
  readonly parts?: DeliveryParts;
}

const KEEPS_SECRETS = "The command keeps its current secrets. ";
const KEEPS_NAMES = "The command keeps what is gone until run is started again.";
/** Changes within this time cause one update. */
const SETTLE_MS = 250;
/** The pause between two attempts of a start that waits for the cluster. */
const START_PAUSE_MS = 2000;

export class SecretFeed {
  /**
   * Receives each later set of values, which may equal the previous one, and resolves when it is in use. If it throws, the
   * program keeps the previous one.
   */
  onChange: (variables: Variables, handover: Handover) => Promise<void> = async () => {};
  readonly delivery: Delivery;
  readonly #options: FeedOptions;
  readonly #first = Promise.withResolvers<Variables>();
  readonly #time: Pick<DeliveryParts, "clock" | "timers">;
  readonly #startEndMs: number;
  /** The values with which the program has started. */
  #firstValues: Variables | undefined;
  /** The value of each source that was last passed on. */
  #last: Values["bySource"] = new Map();
  #isInEffect = true;
  /** Set once the start waits for the cluster. */
  #cancelAttempt: Cancel | undefined;
  #subscription: Subscription | undefined;
  #rollout: Rollout | undefined;
  #hasStarted = false;
  /** True from the warning that the token has ended without a successor, until the next login. */
  #isLoggedOut = false;
  /** Values that were read before a refusal are not saved after it. */
  #refusals = 0;
  /** The causes of the warnings about lasting failures, each with the key of its source if it has one. Retries do not repeat them. */
  readonly #warned = new Map<string, string | undefined>();
  /** A failed login fails each source too, and is reported only as that of the login. */
  readonly #loginErrors = new WeakSet<Error>();

  /** Starts to log in. */
  constructor(options: FeedOptions) {
    const { connection, consumer, login, follows, overlapMs, sharesToken } = options;
    this.#options = options;
    this.#time = options.parts ?? { clock: nodeClock, timers: nodeTimers };
    this.#startEndMs = this.#time.clock.monotonicMs() + (options.startTimeoutMs ?? 0);
    this.delivery = openDelivery(
      connection,
      {
        consumer,
        login,
        follows,
        overlapMs,
        // Renewals need a node for as long as the program runs.
        discover: true,
        onToken: sharesToken ? () => {} : undefined,
        onError: (error) => void this.#report(error),
        onLoginFailure: (error) => void this.#loginFailed(error),
        onDiscoveryProblem: (problem) => void this.#reportDiscovery(problem),
        onActivity: ({ kind }) => {
          if (kind !== "login" || !this.#isLoggedOut) return;
          this.#isLoggedOut = false;
          this.#warned.clear();
        },
      },
      options.parts,
    );
  }

  get token(): string | undefined {
    return this.delivery.token;
  }

  /** The time for which the program's credentials stay valid. */
  get validForMs(): number {
    return this.#subscription?.validForMs ?? Number.POSITIVE_INFINITY;
  }

  /** False while the program has no values, or only those of the cache. */
  get hasDelivered(): boolean {
    return this.#subscription?.status.deliveredAtMs !== undefined;
  }

  /** Opens the rollout at the first call, so that a start that fails at its login reports only that. */
  rollout(): Rollout | undefined {
    this.#rollout ??= this.#options.openRollout?.(this);
    return this.#rollout;
  }

  /** Returns the first values, from the cache if the cluster is unavailable. Throws `RemoteError` and `LocalError`. */
  async start(): Promise<Variables> {
    const { connection, cache, follows, appliesRemovals, warn } = this.#options;
    const subscription = this.delivery.subscribe<Renewal>({
      render: (reader) => this.#render(reader),
      deliver: (renewal, handover) => this.#deliver(renewal, handover),
      isInEffect: () => this.#isInEffect,
      ended: ({ path }) => warn(`The credential from ${path} has ended, but the command still has it.`),
      vanished: (description) => warn(`${description}. ${KEEPS_NAMES}`),
      appliesRemovals,
      hasFailedTurn: () => this.#rollout?.hasFailed === true,
      failed: (error) => this.#failed(error),
      startsIn: () => (this.#hasStarted ? undefined : this.rollout()),
    });
    this.#subscription = subscription;
    try {
      const variables = await this.#first.promise;
      if (!follows) await subscription.settled();
      return variables;
    } catch (thrown) {
      const error = await commandError(asError(thrown), connection);
      if (!follows) await subscription.close();
      if (cache === undefined || !isTemporary(error)) throw error;
      try {
        const { variables, bySource, savedAt } = cache.load();
        this.#firstValues = variables;
        this.#last = bySource;
        this.#reportCached();
        warn(`The cluster is unavailable. Using the secrets cached at ${savedAt.toISOString()}.`);
        return variables;
      } catch (cause) {
        throw new RemoteError(`${error.message}\n${asError(cause).message}`, error.status, { cause });
      }
    } finally {
      this.#cancelAttempt?.();
      // Nothing needs the token any more.
      if (this.#onlyReports && !this.delivery.status.isReporting) void this.close();
    }
  }

  /** Fails a running turn with `reason`, withdraws the reports, and revokes the leases and the token of a login. Idempotent. */
  async close(reason?: string, { passedOn = false }: { readonly passedOn?: boolean } = {}): Promise<void> {
    await this.#rollout?.close(reason);
    await this.delivery.close({ revoke: true, withdraw: true, passedOn });
  }

  /** True if the program does not depend on the token any more. */
  get #onlyReports(): boolean {
    return !this.#options.follows && !this.#options.sharesToken && this.delivery.status.leases === 0;
  }

  /** True if the program runs, and depends on further requests. */
  get #needsCluster(): boolean {
    return this.#hasStarted && !(this.#onlyReports && this.#firstValues !== undefined);
  }

  async #render(reader: PartedReader): Promise<Renewal> {
    const { connection, sources, names, cache, appliesRemovals = false } = this.#options;
    if (this.#hasStarted) await sleep(this.#time.timers, SETTLE_MS);
    if (this.token === undefined) {
      await this.delivery.authenticated().catch(async (thrown: unknown) => {
        throw await commandErrorOfLogin(asError(thrown), connection);
      });
    }
    const how = { delivery: this.delivery, connection, isCached: cache !== undefined, isStart: !this.#hasStarted };
    const isOfLogin = (error: unknown): boolean => this.#isOfLogin(error);
    const read = (part: Reader, source: Source) => readSource(part, source, { ...how, isOfLogin });
    return renewValues(reader, { sources, options: names, appliesRemovals, read }, this.#last);
  }

  async #deliver(renewal: Renewal, handover: Handover): Promise<void> {
    const { variables, bySource, forStart, failures } = renewal;
    for (const [key, { path, error }] of failures) {
      this.#dropCacheAfter(error);
      if (isTemporary(error) || this.#isOfLogin(error)) continue;
      this.#warnOnce(error, `The command keeps its values of ${path}. `, key);
    }
    const refusals = this.#refusals;
    const save = (): void => {
      if (forStart !== undefined && this.#refusals === refusals) this.#updateCache((cache) => cache.save(forStart));
    };
    // A start from the cache takes no turn, so the cache of a group has only values that have passed one.
    const group = this.#rollout?.start === undefined ? undefined : this.#rollout;
    if (group === undefined) save();
    if (this.#hasStarted) await this.onChange(variables, handover);
    this.#firstValues ??= variables;
    this.#isInEffect = this.#options.keepsFirstValues !== true || isDeepStrictEqual(variables, this.#firstValues);
    this.#last = bySource;
    if (this.#isInEffect) this.#reportCached();
    if (this.#isInEffect) void group?.isHealthy().then((isHealthy) => isHealthy && save());
    this.#hasStarted = true;
    for (const [cause, key] of this.#warned) {
      if (key === undefined ? failures.size === 0 : !failures.has(key)) this.#warned.delete(cause);
    }
    this.#first.resolve(variables);
  }

  /** The subscription reports only the values that it has read. */
  #reportCached(): void {
    this.delivery.report([...this.#last.values()].flatMap(({ reports, versions }) => (versions ? [] : reports)));
  }

  #failed(error: Error): void {
    this.#dropCacheAfter(error);
    if (this.#hasStarted) {
      if (!isTemporary(error)) this.#warnOnce(error, KEEPS_SECRETS);
    } else if (isTemporary(error) && this.#time.clock.monotonicMs() < this.#startEndMs) {
      this.#waitForCluster(error);
    } else {
      this.#first.reject(error);
      this.#hasStarted = true;
    }
  }

  /** The subscription's own pauses grow too long for a start. */
  #waitForCluster(error: Error): void {
    const limit = formatDuration((this.#options.startTimeoutMs ?? 0) / 1000);
    if (this.#cancelAttempt === undefined)
      this.#options.warn(`Waiting up to ${limit} for the cluster. ${error.message}`);
    this.#cancelAttempt?.();
    this.#cancelAttempt = this.#time.timers.after(START_PAUSE_MS, () => this.#subscription?.refresh());
  }

  /** A revoked token or a deleted secret must not return in the next outage. */
  #dropCacheAfter(error: Error): void {
    if (!isRefusal(error)) return;
    this.#refusals++;
    this.#updateCache((cache) => cache.remove());
  }

  /** Reports a failed login, renewal, watch or revocation. Before the start, `start` throws the reason instead. */
  async #report(thrown: Error): Promise<void> {
    if (!this.#needsCluster || this.#leavesNoToken(thrown)) return;
    const word = this.#isOfLogin(thrown) ? commandErrorOfLogin : commandError;
    this.#options.warn(backgroundText(await word(thrown, this.#options.connection)));
  }

  async #loginFailed(thrown: Error): Promise<void> {
    this.#loginErrors.add(thrown);
    if (!this.#needsCluster || !this.#leavesNoToken(thrown)) return;
    this.#isLoggedOut = true;
    const error = await commandError(thrown, this.#options.connection);
    if (error instanceof RemoteError && !isTemporary(error)) this.#failed(cannotLogIn(error, 403));
    else this.#warnOnce(error, KEEPS_SECRETS);
  }

  #isOfLogin(error: unknown): boolean {
    return error instanceof Error && (this.#loginErrors.has(error) || this.#isOfLogin(error.cause));
  }

  /** The discovery may be faster than the first read, which shows whether the program depends on the cluster. */
  async #reportDiscovery({ message }: Error): Promise<void> {
    await this.#first.promise.catch(() => undefined);
    if (!this.#onlyReports) this.#options.warn(`${message.charAt(0).toUpperCase()}${message.slice(1)}.`);
  }

  /** True if `error` is that of a login which no retry will mend, and the previous token has ended. */
  #leavesNoToken(error: Error): boolean {
    const { loginError, authenticated } = this.delivery.status;
    return error === loginError && !authenticated && !isRetryable(error);
  }

  #warnOnce(error: Error, introduction = "", sourceKey?: string): void {
    const cause = introduction + causeOf(error);
    if (!this.#warned.has(cause)) this.#options.warn(introduction + backgroundText(error));
    this.#warned.set(cause, sourceKey);
  }

  /** A cache that cannot be updated causes only a warning. */
  #updateCache(change: (cache: CacheFile) => void): void {
    try {
      if (this.#options.cache !== undefined) change(this.#options.cache);
    } catch (error) {
      this.#warnOnce(asError(error));
    }
  }
}

/** The text of a refusal differs at each attempt, by the ID of its request and by the node, so its code stands for it. */
function causeOf(error: Error): string {
  if (!(error instanceof RemoteError) || (error.refusal ?? error.cause) === undefined) return error.message;
  const { code, subcode } = error.refusal ?? (error.cause as Partial<CallError>);
  return JSON.stringify([error.status, code, subcode]);
}
