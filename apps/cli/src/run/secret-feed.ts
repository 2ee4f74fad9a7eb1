/**
 * The secrets of a program, from its start to its end. After the start, failures are reported and retried; none of them
 * stops the program. The cache covers outages, never refusals.
 */

import { PermissionDeniedError } from "@strongroom/client/http";
import type {
  CallError,
  Delivery,
  DeliveryOptions,
  DeliveryParts,
  Handover,
  LoginMethod,
  Reader,
  Rollout,
  Subscription,
} from "@strongroom/delivery";
import { isRetryable, readFolder, valuesOf } from "@strongroom/delivery";
import { asError, sleep } from "@strongroom/runtime";
import type { NamedValues } from "@strongroom/runtime/env-file";
import { nodeTimers } from "@strongroom/runtime/node";
import { isTemporary, LocalError, RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import type { CacheFile } from "./cache-file.ts";
import { commandError, openDelivery } from "./open-delivery.ts";
import { isFolder, type Source, type SourceOptions, type Variables, variablesFrom } from "./sources.ts";

interface FeedOptions extends Pick<DeliveryOptions, "consumer" | "follows" | "overlapMs"> {
  readonly connection: Connection;
  readonly login: LoginMethod | undefined;
  readonly sources: readonly Source[];
  readonly names: SourceOptions;
  readonly cache: CacheFile | undefined;
  /** The program receives the token. */
  readonly sharesToken: boolean;
  readonly openRollout: ((feed: SecretFeed) => Rollout) | undefined;
  readonly warn: (text: string) => void;
  /** Replaces the time and the network in a test. */
  readonly parts?: DeliveryParts;
}

const KEEPS_SECRETS = "The command keeps its current secrets. ";
/** Changes within this time cause one update. */
const SETTLE_MS = 250;
/** The secret whose read has failed with an error. */
const PATHS = new WeakMap<Error, string>();

export class SecretFeed {
  /** Receives each later set of values, and resolves when it is in use. If it throws, the program keeps the previous one. */
  onChange: (variables: Variables, handover: Handover) => Promise<void> = async () => {};
  readonly delivery: Delivery;
  readonly #options: FeedOptions;
  readonly #first = Promise.withResolvers<Variables>();
  #subscription: Subscription | undefined;
  #rollout: Rollout | undefined;
  #hasStarted = false;
  /** True from the warning that the token has ended without a successor, until the next login. */
  #isLoggedOut = false;
  /** Values that were read before a refusal are not saved after it. */
  #refusals = 0;
  /** The causes of the warnings since the last update. Retries do not repeat them. */
  readonly #warned = new Set<string>();

  /** Starts to log in. */
  constructor(options: FeedOptions) {
    const { connection, consumer, login, follows, overlapMs, sharesToken } = options;
    this.#options = options;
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
    const { connection, cache, follows, warn } = this.#options;
    const subscription = this.delivery.subscribe({
      render: (reader) => this.#render(reader),
      deliver: (variables, handover) => this.#deliver(variables, handover),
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
        const { variables, savedAt } = cache.load();
        warn(`The cluster is unavailable. Using the secrets cached at ${savedAt.toISOString()}.`);
        return variables;
      } catch (cause) {
        throw new RemoteError(`${error.message}\n${asError(cause).message}`, error.status, { cause });
      }
    } finally {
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
    return this.#hasStarted && !(this.#onlyReports && this.hasDelivered);
  }

  async #render(reader: Reader): Promise<Variables> {
    const { connection, sources, names } = this.#options;
    if (this.#hasStarted) await sleep(this.#options.parts?.timers ?? nodeTimers, SETTLE_MS);
    if (this.token === undefined) {
      await this.delivery.authenticated().catch(async (thrown: unknown) => {
        const error = await commandError(asError(thrown), connection);
        throw error instanceof RemoteError ? cannotLogIn(error, error.status) : error;
      });
    }
    return variablesFrom((source) => this.#read(reader, source), sources, names);
  }

  async #read(reader: Reader, source: Source): Promise<readonly NamedValues[]> {
    const { path, single } = source;
    const worded: Pick<Reader, "list" | "secret"> = {
      list: (folder) => reader.list(folder).catch((error: unknown) => this.#fail(error, folder, "LIST")),
      secret: (name, ...rest) => reader.secret(name, ...rest).catch((error: unknown) => this.#fail(error, name, "GET")),
    };
    if (isFolder(source)) {
      const secrets = await readFolder(worded, path);
      if (secrets.length > 0) return secrets;
      throw new RemoteError(
        `No data found in ${path}. Subfolders are not read. See them with: strongroom kv list ${path}`,
        404,
      );
    }
    try {
      return [await this.#readOne(worded, source)];
    } catch (error) {
      if (this.#hasStarted || single || !(error instanceof RemoteError) || ![403, 404].includes(error.status))
        throw error;
      if ((await reader.list(path).catch(() => [])).length === 0) throw error;
      throw new RemoteError(`${error.message}\nTo read all secrets of that folder, write ${path}/`, error.status);
    }
  }

  async #fail(error: unknown, path: string, method: "GET" | "LIST"): Promise<never> {
    const resolve = () =>
      method === "LIST" ? this.delivery.resolveFolder(path) : this.delivery.resolve(path, { isName: true });
    const sent = error instanceof PermissionDeniedError ? await resolve().catch(() => path) : path;
    const worded = await commandError(asError(error), this.#options.connection, sent, method);
    PATHS.set(worded, path);
    throw worded;
  }

  async #readOne(reader: Pick<Reader, "secret">, { path, version }: Source): Promise<NamedValues> {
    const query = version === undefined ? undefined : { version };
    const secret = await reader.secret(path, query, { isName: true, method: "GET" });
    // Other engines ignore the version, and return their current value.
    if (version !== undefined && secret !== undefined && secret.kvVersion !== 2) {
      throw new LocalError(`${path} has no versions. Only KV version 2 keeps them.`);
    }
    if (secret?.leaseId && this.#options.cache !== undefined) {
      throw new LocalError(`${path} has a lease, which ends with the command, so -cache cannot keep it.`);
    }
    const values = valuesOf(secret);
    if (values === undefined) {
      const meant = path.includes("/data/") ? `. Did you mean ${path.replace("/data/", "/")}?` : "";
      throw new RemoteError(
        `No data found at ${path}${version === undefined ? "" : ` in version ${version}`}${meant}`,
        404,
      );
    }
    // The time until a static role rotates differs at each read, which must not restart the program.
    const changing = secret?.kvVersion === undefined && "last_vault_rotation" in values ? "ttl" : undefined;
    return { path, data: Object.fromEntries(Object.entries(values).filter(([key]) => key !== changing)) };
  }

  async #deliver(variables: Variables, handover: Handover): Promise<void> {
    const refusals = this.#refusals;
    const save = (): void => {
      if (this.#refusals === refusals) this.#updateCache((cache) => cache.save(variables));
    };
    // A start from the cache takes no turn, so the cache of a group has only values that have passed one.
    const group = this.#rollout?.start === undefined ? undefined : this.#rollout;
    if (group === undefined) save();
    if (this.#hasStarted) await this.onChange(variables, handover);
    void group?.isHealthy().then((isHealthy) => isHealthy && save());
    this.#hasStarted = true;
    this.#warned.clear();
    this.#first.resolve(variables);
  }

  #failed(error: Error): void {
    // A revoked token or a deleted secret must not return in the next outage.
    if (error instanceof RemoteError && [403, 404].includes(error.status)) {
      this.#refusals++;
      this.#updateCache((cache) => cache.remove());
    }
    if (!this.#hasStarted) this.#first.reject(error);
    else if (!isTemporary(error)) this.#warnOnce(error, KEEPS_SECRETS);
    this.#hasStarted = true;
  }

  /** Reports a failed login, renewal, watch or revocation. Before the start, `start` throws the reason instead. */
  async #report(thrown: Error): Promise<void> {
    if (!this.#needsCluster || this.#leavesNoToken(thrown)) return;
    this.#options.warn((await commandError(thrown, this.#options.connection)).message);
  }

  async #loginFailed(thrown: Error): Promise<void> {
    if (!this.#needsCluster || !this.#leavesNoToken(thrown)) return;
    this.#isLoggedOut = true;
    const error = await commandError(thrown, this.#options.connection);
    if (error instanceof RemoteError && !isTemporary(error)) this.#failed(cannotLogIn(error, 403));
    else this.#warnOnce(error, KEEPS_SECRETS);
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

  #warnOnce(error: Error, introduction = ""): void {
    const cause = introduction + causeOf(error);
    if (!this.#warned.has(cause)) this.#options.warn(introduction + error.message);
    this.#warned.add(cause);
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

function cannotLogIn({ message, cause }: RemoteError, status: number): RemoteError {
  return new RemoteError(`Cannot log in: ${message}`, status, { cause });
}

/** The text of a refusal differs at each attempt, by the ID of its request and by the node, so its code and path stand for it. */
function causeOf(error: Error): string {
  const path = PATHS.get(error);
  if (!(error instanceof RemoteError)) return error.message;
  if (path === undefined && error.cause === undefined) return error.message;
  const { code, subcode } = error.refusal ?? (error.cause as Partial<CallError> | undefined) ?? {};
  return JSON.stringify([error.status, code, subcode, path]);
}
