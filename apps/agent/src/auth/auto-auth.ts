/** Connects the `auto_auth` block to a delivery, which logs in and renews, and writes each token to the sinks. */
import { Causes, Refusals } from "@strongroom/client/http";
import { type Activity, Delivery, type HttpConnection, isRetryable, type LoginMethod } from "@strongroom/delivery";
import { HttpClient } from "@strongroom/network/http";
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import type { AgentConfig } from "../config/agent-config.ts";
import type { MethodConfig } from "../config/auto-auth-config.ts";
import { AgentError } from "../errors.ts";
import type { LoginStatus } from "../health.ts";
import type { KeptFiles } from "../host/kept-files.ts";
import type { SavedText } from "../host/persistent-cache.ts";
import type { Parts } from "../parts.ts";
import { credentialChanges, loginMethodOf } from "./login-method.ts";
import { Sink } from "./sink.ts";
import { followTls } from "./tls-material.ts";
import { wrappedLogin } from "./wrapping.ts";

interface AutoAuthParts extends Parts {
  readonly saved: SavedText | undefined;
  readonly kept: KeptFiles;
  /** Called when a login fails because the cluster is unavailable. */
  readonly onOutage: () => void;
  /** Called when the sinks have a new token. */
  readonly onProgress: () => void;
  readonly end: (error: Error) => void;
}

export class AutoAuth {
  readonly delivery: Delivery;
  readonly #config: AgentConfig;
  readonly #parts: AutoAuthParts;
  readonly #sinks: readonly Sink[];
  readonly #stop = new AbortController();
  readonly #hasNewCredential: (() => boolean) | undefined;
  #hasLoggedIn = false;
  #wrappedLoginError: Error | undefined;
  #countedError: Error | undefined;

  /** Starts to log in, if the configuration has a method. Throws `AgentError` or `ClientOptionsError`. */
  constructor(config: AgentConfig, parts: AutoAuthParts) {
    const { autoAuth, templateSettings, exitAfterAuth } = config;
    const { saved, proxy } = parts;
    const login = autoAuth && loginMethodOf(autoAuth, parts.environment);
    const ttlSeconds = autoAuth?.method.wrapTtlSeconds;
    const isShared = (autoAuth?.sinks.length ?? 0) > 0 || config.tokenUse !== "never";
    this.#config = config;
    this.#parts = parts;
    this.#sinks = (autoAuth?.sinks ?? []).map((sink) => new Sink(sink, parts));
    this.#hasNewCredential = autoAuth?.followsCredentials
      ? credentialChanges(autoAuth.method, config.cluster)
      : undefined;
    this.delivery = new Delivery(
      {
        connection: connectionOf(config, parts),
        login: ttlSeconds === undefined ? login : undefined,
        // An agent that exits cannot tell when its files are no longer in use, so it counts as a reader.
        consumer: exitAfterAuth ? undefined : parts.consumer,
        loginNamespace: config.cluster.loginNamespace,
        loginBackoff: autoAuth?.method.backoff,
        state: saved?.restored,
        save: saved && ((state) => saved.save(state)),
        overlapMs: templateSettings.overlapMs,
        pollMs: templateSettings.pollMs,
        renewalShare: templateSettings.renewalShare,
        follows: !exitAfterAuth,
        onToken: isShared ? (token) => this.#writeSinks(token) : undefined,
        onError: (error) => this.#log(error, error === this.delivery.status.loginError),
        onLoginFailure: (error) => this.#loginFailed(error),
        onDiscoveryProblem: (error) => parts.logger.warn("the agent cannot use all members", { error }),
        onActivity: (activity) => this.#note(activity),
      },
      { ...parts, http: parts.http ?? (() => new HttpClient({ proxyFor: proxy && (() => proxy) })) },
    );
    if (autoAuth && login && ttlSeconds !== undefined) void this.#logInWrapped(login, autoAuth.method, ttlSeconds);
  }

  get status(): LoginStatus {
    const { authenticated, loginError } = this.delivery.status;
    const { autoAuth } = this.#config;
    const hasLoggedIn = this.#hasLoggedIn || autoAuth === undefined;
    const keepsToken = autoAuth !== undefined && autoAuth.method.wrapTtlSeconds === undefined;
    const doubt = keepsToken && !authenticated ? new AgentError("the token has ended") : undefined;
    return {
      hasLoggedIn,
      authenticated: keepsToken ? authenticated : hasLoggedIn,
      error: loginError ?? this.#wrappedLoginError,
      sinks: this.#sinks.map(({ status }) =>
        doubt && status.state === "current" ? { ...status, state: "stale", error: doubt } : status,
      ),
    };
  }

  /** Applies `enable_reauth_on_new_credentials`: logs in again if the credential has changed since the last call. */
  followCredential(): void {
    if (this.#hasNewCredential?.() === true) this.delivery.logInAgain();
  }

  repair(): void {
    for (const sink of this.#sinks) sink.repair(this.delivery);
  }

  resume(): void {
    for (const sink of this.#sinks) sink.resume();
  }

  close({ revoke }: { readonly revoke: boolean }): Promise<void> {
    this.#stop.abort();
    // On a host the files outlast the agent, and applications go on using them. In a pod they end with it.
    const withdraw = this.#config.templates.length === 0 || Boolean(this.#parts.environment["KUBERNETES_SERVICE_HOST"]);
    return this.delivery.close({ revoke, withdraw });
  }

  /** One failing sink does not keep the token from the others. */
  async #writeSinks(token: string): Promise<void> {
    const results = await Promise.allSettled(this.#sinks.map((sink) => sink.write(token, this.delivery)));
    for (const result of results) if (result.status === "rejected") throw asError(result.reason);
    this.#parts.onProgress();
  }

  /** Logs in once. The receiver of the wrapped token renews it. */
  async #logInWrapped(login: LoginMethod, { backoff }: MethodConfig, ttlSeconds: number): Promise<void> {
    const { signal } = this.#stop;
    const [refusals, causes] = [new Refusals(this.#parts), new Causes()];
    let wrapped: string | undefined;
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        if (wrapped === undefined) {
          wrapped = await wrappedLogin(this.delivery, login, {
            ttlSeconds,
            refusals,
            namespace: this.#config.cluster.loginNamespace,
          });
          this.#wrappedLoginError = undefined;
          this.#note({ kind: "login", path: "auth/token" });
        }
        return await this.#writeSinks(wrapped);
      } catch (thrown) {
        const error = asError(thrown);
        if (wrapped === undefined) {
          this.#wrappedLoginError = error;
          this.#loginFailed(error);
        }
        if (causes.isNew(error, this)) this.#log(error, wrapped === undefined);
      }
      await sleep(this.#parts.timers, backoffMs(this.#parts, { ...backoff, failures }), signal);
    }
  }

  #note({ kind, path }: Activity): void {
    const { logger, metrics, onProgress } = this.#parts;
    metrics.count(kind);
    logger.debug(kind, { path });
    if (kind !== "login") return;
    this.#hasLoggedIn = true;
    metrics.logins.add();
    // Scripts for Vault's agent wait for these words.
    logger.info("authentication successful");
    onProgress();
  }

  #loginFailed(error: Error): void {
    const { metrics, end, onOutage } = this.#parts;
    // The same error again is a refusal that was remembered, without a request.
    if (this.#stop.signal.aborted || error === this.#countedError) return;
    this.#countedError = error;
    metrics.failedLogins.add();
    if (this.#config.autoAuth?.method.exitsOnError === true) end(new AgentError(`the login failed: ${error.message}`));
    if (isRetryable(error)) onOutage();
  }

  #log(error: Error, isLogin: boolean): void {
    const { logger } = this.#parts;
    if (this.#stop.signal.aborted) return;
    if (!isLogin) logger.warn("a step failed and will be repeated", { error });
    else if (this.#config.autoAuth?.method.exitsOnError !== true) logger.error("error authenticating", { error });
  }
}

function connectionOf({ cluster, autoAuth }: AgentConfig, { clock }: Parts): HttpConnection {
  const own = autoAuth?.method.credentials.tls;
  const files = {
    caCert: own?.caCert ?? cluster.caCert,
    clientCert: own?.clientCert ?? cluster.clientCert,
    clientKey: own?.clientKey ?? cluster.clientKey,
  };
  const { addresses, namespace, timeoutMs } = cluster;
  return { addresses, namespace, deadlineMs: timeoutMs, tls: followTls({ ...cluster, ...files }, clock) };
}
