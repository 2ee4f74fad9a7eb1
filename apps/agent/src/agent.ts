/** One run of the agent or the proxy: starts its parts in order, and stops them again. */
import { rmSync } from "node:fs";
import { notifyReady } from "@strongroom/os/service-manager";
import { asError, type Cancel, type MetricsSnapshot, utf8 } from "@strongroom/runtime";
import { AutoAuth } from "./auth/auto-auth.ts";
import type { AgentConfig } from "./config/agent-config.ts";
import { type Health, healthOf } from "./health.ts";
import { KeptFiles } from "./host/kept-files.ts";
import { PersistentCache } from "./host/persistent-cache.ts";
import type { Parts } from "./parts.ts";
import type { Listeners } from "./proxy/listeners.ts";
import type { Targets } from "./targets/targets.ts";

const FILE_CHECK_MS = 5000;
const NOT_STARTED = { hasLoggedIn: false, authenticated: false, error: undefined, sinks: [] };

export class Agent {
  readonly #program: "agent" | "proxy";
  readonly #config: AgentConfig;
  readonly #parts: Parts;
  /** Resolves with the exit code, or with the error that ends the agent. */
  readonly #ended = Promise.withResolvers<number | Error>();
  /** The pid file and the ready file, once this process has written them. */
  readonly #markers: string[] = [];
  #kept: KeptFiles | undefined;
  #autoAuth: AutoAuth | undefined;
  #targets: Targets | undefined;
  #listeners: Listeners | undefined;
  #stopTicking: Cancel | undefined;
  #isReady = false;
  /** True if the cluster was unavailable at the start, and the cache has stood in for it. */
  #hasResumed = false;

  constructor(program: "agent" | "proxy", config: AgentConfig, parts: Parts) {
    this.#program = program;
    this.#config = config;
    this.#parts = parts;
  }

  /** Returns the exit code once everything has stopped. Throws the error that has ended the agent. */
  async run(): Promise<number> {
    const ended = await this.#start().then(() => this.#ended.promise, asError);
    await this.#stop();
    if (ended instanceof Error) throw ended;
    return ended;
  }

  /** Asks for a clean shutdown. An agent that should exit after its work, and has not done it, reports a failure. */
  stop(): void {
    this.#ended.resolve(this.#config.exitAfterAuth ? 1 : 0);
  }

  /** Reads certificates, template files and secrets again. */
  reload(): void {
    this.#listeners?.reload();
    this.#targets?.reload();
  }

  /** Replaces all certificates and leased credentials of the templates. */
  reissue(): void {
    if (!this.#config.exitAfterAuth) this.#targets?.reissue();
  }

  /** Looks at the files as they are now. */
  health(): Health {
    return healthOf(this.#autoAuth?.status ?? NOT_STARTED, this.#targets?.status ?? [], this.#hasResumed);
  }

  /** Everything that can be refused comes before the login, which may use up a secret ID. */
  async #start(): Promise<void> {
    const config = this.#config;
    if (config.readyFile !== undefined) rmSync(config.readyFile, { force: true });
    const cache = config.cache?.persist && new PersistentCache(config.cache.persist, this.#parts);
    const kept = new KeptFiles(this.#parts, cache?.part("files"));
    const events = { onProgress: () => this.#review(), onOutage: () => this.#resume(), end: this.#ended.resolve };
    const parts = { ...this.#parts, ...events, kept };
    this.#kept = kept;
    if (config.templates.length > 0 || config.exec !== undefined) {
      const { Targets } = await import("./targets/targets.ts");
      this.#targets = new Targets(config, { ...parts, cache });
    }
    if (config.listeners.length > 0) {
      const { Listeners } = await import("./proxy/listeners.ts");
      const controls = { health: () => this.health(), metrics: () => this.#metrics(), quit: () => this.stop() };
      this.#listeners = new Listeners(config, { ...parts, controls, saved: cache?.part("proxy") });
      await this.#listeners.open();
    }
    this.#mark(config.pidFile);
    this.#autoAuth = new AutoAuth(config, { ...parts, saved: cache?.part("delivery") });
    this.#listeners?.start(this.#autoAuth.delivery);
    this.#targets?.start(this.#autoAuth.delivery);
    // The timer also keeps the process alive after a wrapped login, which leaves nothing else to do.
    this.#stopTicking = parts.timers.every(
      Math.min(FILE_CHECK_MS, config.templateSettings.pollMs ?? FILE_CHECK_MS),
      () => {
        this.#followKey(cache);
        this.#autoAuth?.followCredential();
        this.#targets?.repair();
        this.#autoAuth?.repair();
        for (const path of this.#markers) kept.repair(path);
      },
    );
    parts.logger.info(`the ${this.#program} has started`, { addresses: config.cluster.addresses.join(",") });
    this.#review();
  }

  async #stop(): Promise<void> {
    const { autoAuth, exitAfterAuth } = this.#config;
    this.#stopTicking?.();
    // The program may use the listeners and its leases until it has ended.
    await this.#targets?.stopProgram();
    await this.#listeners?.close();
    await this.#autoAuth?.close({ revoke: autoAuth?.revokesOnShutdown === true && !exitAfterAuth });
    await this.#targets?.close();
    for (const path of this.#markers) rmSync(path, { force: true });
  }

  #review(): void {
    if (this.#isReady || !this.#hasWrittenAll()) return;
    const { environment, logger } = this.#parts;
    this.#isReady = true;
    logger.info(`the ${this.#program} is ready`);
    if (this.#config.exitAfterAuth) {
      this.#ended.resolve(0);
      return;
    }
    try {
      this.#mark(this.#config.readyFile);
      notifyReady(environment, logger);
    } catch (error) {
      this.#ended.resolve(asError(error));
    }
  }

  /** An agent that exits after its work also waits for its commands. */
  #hasWrittenAll(): boolean {
    const targets = this.#targets?.progress ?? [];
    const isDone = ({ written, delivered }: (typeof targets)[number]): boolean =>
      this.#config.exitAfterAuth ? delivered : written;
    return targets.every(isDone) && this.health().ready;
  }

  /** A restart during an outage goes on with what the persistent cache vouches for. */
  #resume(): void {
    if (this.#isReady || this.#config.exitAfterAuth || this.#kept?.hasEarlierRun !== true) return;
    this.#hasResumed = true;
    try {
      this.#autoAuth?.resume();
      this.#targets?.resume();
    } catch (error) {
      this.#ended.resolve(asError(error));
    }
    this.#review();
  }

  #mark(path: string | undefined): void {
    if (path === undefined) return;
    this.#kept?.write(new Map([[path, [{ path, bytes: utf8(`${process.pid}\n`) }]]]));
    this.#markers.push(path);
  }

  #followKey(cache: PersistentCache | undefined): void {
    try {
      cache?.followKey();
    } catch (error) {
      this.#parts.logger.warn("the cache keeps its previous key", { error: asError(error) });
    }
  }

  #metrics(): MetricsSnapshot {
    const { metrics } = this.#parts;
    const { authenticated, templates } = this.health();
    const { leases = 0, watches = 0 } = this.#autoAuth?.delivery.status ?? {};
    metrics.authenticated.set(Number(authenticated));
    metrics.failing.set(templates.filter(({ state }) => state === "failing" || state === "stale").length);
    metrics.waiting.set(templates.filter(({ state }) => state === "waiting").length);
    metrics.leases.set(leases + (this.#listeners?.cachedLeases ?? 0));
    metrics.watches.set(watches);
    return metrics.snapshot(this.#program);
  }
}
