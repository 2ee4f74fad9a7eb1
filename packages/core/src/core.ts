/**
 * The entry point to one worker's request path. `handle` finds out whether the path is an endpoint of the server's own,
 * serves those that are open to everyone, and passes all other requests to the pipeline. Core also owns the background
 * work.
 */
import type { ArchivingCluster, DeviceConfig } from "@strongroom/audit";
import { SealedError } from "@strongroom/barrier";
import { type Cancel, type Histogram, orUndefined, present, StrongroomError } from "@strongroom/runtime";
import { type Invalidation, runTransaction, type Transaction } from "@strongroom/storage";
import { AuditTrail, type IncomingRequest } from "./audit/audit-trail.ts";
import { BackgroundWork } from "./background/background-work.ts";
import { LocalArchivingCluster } from "./backup/archiving-cluster.ts";
import type { Account } from "./budgets/pool.ts";
import { enterNamespace, ROOT_NAMESPACE } from "./common/namespace.ts";
import { readLocally } from "./common/read-locally.ts";
import { createServices } from "./create-services.ts";
import { isOpenedByListener, withCeremonyAdvice } from "./endpoint/ceremony-access.ts";
import type { CoreDependencies } from "./endpoint/dependencies.ts";
import type { Endpoints } from "./endpoint/endpoints.ts";
import { isFaultOfNode, publicResult } from "./endpoint/public-part.ts";
import type { CoreServices } from "./endpoint/services.ts";
import { isOpen, type SystemBackend, type SystemPath } from "./endpoint/system-path.ts";
import { systemTarget } from "./endpoint/target.ts";
import type { MountEntry } from "./mounts/mount-entry.ts";
import { mountEntryAt } from "./mounts/mounts.ts";
import { type BrowserSettings, readBrowserSettings } from "./node/browser-settings.ts";
import { runOpenRequest } from "./pipeline/open-request.ts";
import { type BodyAdmission, Pipeline } from "./pipeline/pipeline.ts";
import { changesState } from "./pipeline/request-state.ts";
import { DemandExchange } from "./quotas/demand-exchange.ts";
import { ClosingError, DataDamagedError } from "./request/errors.ts";
import { type CoreRequest, type CoreResult, namespacePrefix } from "./request/request.ts";
import { requestDurations } from "./request/request-metrics.ts";
import { type RunningRequest, RunningRequests } from "./request/running-requests.ts";
import { hasJoinEnded } from "./token/join-origins.ts";

/** Codes of errors that are caused by a stored row with wrong contents. */
const DAMAGE: ReadonlySet<string> = new Set(["table_read_failed", "corrupt_row", "integrity"]);

const DEFAULT_GRACE_MS = 5_000;
/** How long engines on a sealed node may keep connections to other systems. */
const RELEASE_CHECK_MS = 2_000;

/**
 * `public`: the path needs no token, and the body is limited by `UNAUTHENTICATED_JSON_LIMITS`. `authenticated`: a long
 * body is read only after `admitBody`. `ignored`: the body is never read. `streamed`: the core reads it.
 */
export type BodyRule = "public" | "authenticated" | "ignored" | "streamed";

export class Core {
  readonly #dependencies: CoreDependencies;
  readonly #services: CoreServices;
  /** Starts with `start`, which one worker of each node calls. */
  readonly background: BackgroundWork;
  readonly #pipeline: Pipeline;
  /** The backends that core serves itself. */
  readonly systems: readonly SystemBackend[];
  readonly #demand: DemandExchange;
  readonly #durations: Histogram;
  readonly #unsubscribe: () => void;
  readonly #stopReleasing: Cancel;
  readonly #running = new RunningRequests();
  #archivingCluster: ArchivingCluster | undefined;
  #closed = false;
  #closing: Promise<void> | undefined;
  #underWay = 0;
  #onIdle: (() => void) | undefined;

  private constructor(dependencies: CoreDependencies, endpoints: Endpoints) {
    const { store, barrier, timers, logger, metrics } = dependencies;
    this.#dependencies = dependencies;
    this.background = new BackgroundWork({ store, barrier, budgets: dependencies.budgets, logger, metrics });
    const services = createServices(dependencies, endpoints, this.background, {
      handle: (request) => this.handle(request),
      systems: () => this.systems,
    });
    this.#services = services;
    this.systems = endpoints.backends(services);
    this.#pipeline = new Pipeline(services, this.systems);
    this.#demand = new DemandExchange({ ...dependencies, limiter: services.limiter });
    this.#durations = requestDurations(metrics);
    this.#stopReleasing = timers.every(RELEASE_CHECK_MS, () => {
      if (!barrier.sealed) return;
      services.mounts.release();
      services.keyKeeper.clear();
      services.loadedSnapshots.release();
    });
    this.#unsubscribe = store.onInvalidation((event) => this.#invalidate(event));
  }

  static open(dependencies: CoreDependencies, endpoints: Endpoints): Core {
    return new Core(dependencies, endpoints);
  }

  /** How a listener must treat the body of a write to `path`, before anything else is known of the request. */
  bodyRule(path: string): BodyRule {
    const declared = systemTarget(this.systems, path)?.declared;
    if (declared?.body !== undefined) return declared.body;
    return isOpen(declared, "update") ? "public" : "authenticated";
  }

  /**
   * Serves one request. Throws a `StrongroomError` with a stable code if it is refused: `LogicalError`,
   * `PermissionDeniedError`, the barrier's `SealedError`, or an error of `runTransaction`.
   */
  async handle(request: CoreRequest): Promise<CoreResult> {
    const { clock, barrier } = this.#dependencies;
    const startMs = clock.monotonicMs();
    this.#enter();
    const slot = this.#running.add(request, startMs);
    let declared: SystemPath | undefined;
    try {
      const route = this.#pipeline.route(request);
      const { system } = route;
      declared = system?.declared;
      const needsNoToken =
        isOpen(declared, request.operation) || (isOpenedByListener(declared, request) && !barrier.sealed);
      // Clients send their namespace header with every request, so open endpoints ignore it. They take no path prefix.
      if (system !== undefined && route.request === request && needsNoToken && request.batch === undefined)
        return await runOpenRequest(this.#services, system, request);
      const isAnonymous = declared?.publicPart?.withoutToken === true && request.token === undefined;
      const shown = isAnonymous ? await publicResult(declared, request) : undefined;
      if (shown !== undefined) return shown;
      if (barrier.sealed) throw await this.refused(request, new SealedError());
      return await this.#pipeline.run(route);
    } catch (thrown) {
      const error =
        this.#isDamage(thrown) && !changesState(request.operation)
          ? new DataDamagedError(thrown)
          : withCeremonyAdvice(thrown, declared);
      const shown = isFaultOfNode(error) ? await publicResult(declared, request) : undefined;
      if (shown === undefined) throw error;
      return shown;
    } finally {
      this.#running.remove(slot);
      this.#durations.observe(clock.monotonicMs() - startMs);
      this.#leave();
    }
  }

  /**
   * Decides whether the client of a write may send its body; listeners call it before they read a large one. `login`:
   * no token is needed, and the body is limited by `UNAUTHENTICATED_JSON_LIMITS`. Throws `PermissionDeniedError` if the
   * token or its policies do not allow the path, and `SealedError`; refusals are audited.
   */
  async admitBody(request: CoreRequest): Promise<BodyAdmission> {
    this.#enter();
    try {
      if (this.#dependencies.barrier.sealed) throw await this.refused(request, new SealedError());
      if (isOpenedByListener(systemTarget(this.systems, request.path)?.declared, request)) return "login";
      return await this.#pipeline.admitBody(request);
    } finally {
      this.#leave();
    }
  }

  /** `sys/metrics` for listeners that serve it without a token, sealed or not. */
  openMetrics(request: CoreRequest): Promise<CoreResult> {
    const target = present(systemTarget(this.systems, "sys/metrics"), "the server has its metrics");
    return runOpenRequest(this.#services, target, request);
  }

  /**
   * Returns the account of a request's token. Throws `PermissionDeniedError` unless it is valid, and `SealedError` on a sealed
   * node.
   */
  async checkToken(request: Pick<CoreRequest, "token" | "remoteAddress" | "deadlineMs" | "signal">): Promise<Account> {
    this.#enter();
    try {
      if (this.#dependencies.barrier.sealed) throw new SealedError();
      return await this.#pipeline.checkToken(request);
    } finally {
      this.#leave();
    }
  }

  /** True if the authority behind the join token with this row has ended. Throws `SealedError`. */
  hasJoinEnded(tx: Transaction, key: Uint8Array): boolean {
    return hasJoinEnded(this.#services, enterNamespace(tx, ROOT_NAMESPACE), key);
  }

  /** Returns a promise if a listener must wait before it starts more requests of the account, so that other tenants go first. */
  giveWay(account: Account): Promise<void> | undefined {
    return this.#services.budgets.turns.giveWay(account);
  }

  /** Uses up a ticket for the request's path and returns its token. Throws `PermissionDeniedError`; refusals are audited. */
  async redeemTicket(request: CoreRequest, ticket: string): Promise<Uint8Array> {
    const { store } = this.#dependencies;
    const { deadlineMs } = request;
    const path = namespacePrefix(request) + request.path;
    const redeem = (tx: Transaction): Uint8Array =>
      this.#services.tickets.redeem(tx, ticket, { path, nowMs: store.logTimeMs() });
    this.#enter();
    try {
      return (await runTransaction(store, redeem, { mode: "write", deadlineMs })).result;
    } catch (error) {
      throw await this.refused(request, error);
    } finally {
      this.#leave();
    }
  }

  /** Ends the responses that stay open, so that the listeners need not wait for them when they close. */
  endStreams(): void {
    this.#services.streams.close();
  }

  /**
   * Audits a request that a listener rejects itself. Returns the error to send: `error`, or the one that says that it
   * could not be recorded.
   */
  refused(request: IncomingRequest, error: unknown): Promise<unknown> {
    const trail = new AuditTrail(this.#services, request);
    trail.mount = this.#mountAt(request);
    return trail.refusal(error, false);
  }

  /** From this node's own state, which may be slightly old. Undefined if it is sealed or its state cannot be read. */
  #mountAt({ path, namespace }: IncomingRequest): MountEntry | undefined {
    if (path === "" || namespace !== "") return undefined;
    return orUndefined(() => this.#locally((tx) => mountEntryAt(this.#services.mounts.table(tx, "read"), path)));
  }

  /** The cluster's audit devices, from this node's own state; undefined while it is sealed or if there are none yet. */
  auditDevices(): readonly DeviceConfig[] | undefined {
    return this.#locally((tx) => this.#services.auditTable.settings(tx).devices);
  }

  /** Returns what the audit archive needs to know of the cluster, from this node's own state. */
  archivingCluster(): ArchivingCluster {
    this.#archivingCluster ??= new LocalArchivingCluster({
      ...this.#dependencies,
      schedules: this.#services.schedules,
    });
    return this.#archivingCluster;
  }

  /** Returns the settings for browsers from this node's own state, or undefined while it is sealed. */
  browserSettings(): BrowserSettings | undefined {
    return this.#locally((tx) => readBrowserSettings(tx, this.#dependencies.barrier));
  }

  /** Ships the rest of the log and a last mark, if this worker archives it. `closes`: the cluster writes nothing more. */
  finishArchives(ending: { readonly closes: boolean }): Promise<void> {
    return this.#services.backupKeeper.finishArchives(ending);
  }

  /** The requests that this worker is serving. */
  runningRequests(): readonly RunningRequest[] {
    return this.#running.describe(this.#dependencies.clock);
  }

  #locally<T>(read: (tx: Transaction) => T): T | undefined {
    const { barrier, store } = this.#dependencies;
    if (barrier.sealed || this.#closed) return undefined;
    try {
      return readLocally(store, read);
    } catch (error) {
      if (error instanceof SealedError) return undefined;
      throw error;
    }
  }

  /**
   * Accepts no further requests and resolves when the running ones are answered, or after `graceMs`: closing the store
   * then ends the rest. Idempotent.
   */
  close(graceMs: number = DEFAULT_GRACE_MS): Promise<void> {
    this.#closed = true;
    this.endStreams();
    this.#closing ??= this.#end(graceMs);
    return this.#closing;
  }

  async #end(graceMs: number): Promise<void> {
    await this.background.close();
    if (this.#underWay > 0) await this.#idle(graceMs);
    this.background.closeTasks();
    this.#unsubscribe();
    this.#demand.close();
    this.#stopReleasing();
    this.#services.keyKeeper.close();
    this.#services.mounts.release();
    // There will be no more invalidations, so the caches must stay empty from here on.
    this.#invalidate({ type: "all", index: Number.POSITIVE_INFINITY });
  }

  /** Removes what the services have cached of changed rows. */
  #invalidate(event: Invalidation): void {
    const { namespaces, tokens, mounts, identities, quotas, leaseQuotas, policies, auditTable } = this.#services;
    namespaces.onInvalidation(event);
    this.#services.keyKeeper.onInvalidation(event);
    leaseQuotas.onInvalidation(event);
    tokens.store.onInvalidation(event);
    identities.onInvalidation(event);
    quotas.onInvalidation(event);
    mounts.onInvalidation(event);
    policies.onInvalidation(event);
    this.#services.shares.onInvalidation(event);
    auditTable.onInvalidation(event);
    this.#services.feed.onInvalidation(event);
    this.#services.streams.onInvalidation(event);
  }

  async #idle(graceMs: number): Promise<void> {
    let cancel = (): void => {};
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
      cancel = this.#dependencies.timers.after(graceMs, resolve);
    });
    cancel();
  }

  /** Unreadable rows are a fault of the disk: the node checks all its rows, and stops serving if it finds more. */
  #isDamage(error: unknown): boolean {
    if (!(error instanceof StrongroomError && DAMAGE.has(error.code))) return false;
    this.#dependencies.logger.error("a stored row is damaged; checking all rows of this node", { error });
    this.#dependencies.cluster.damageMet();
    return true;
  }

  #enter(): void {
    if (this.#closed) throw new ClosingError();
    this.#underWay++;
  }

  #leave(): void {
    this.#underWay--;
    if (this.#underWay === 0) this.#onIdle?.();
  }
}
