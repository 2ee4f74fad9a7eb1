/**
 * Runs the HTTP listeners in the main thread while a node has no workers: it restores a backup, waits for its admission or for
 * disk space, or replaces a damaged table. Probes find it alive and not ready.
 */
import type { HttpServer } from "@strongroom/api";
import { notifyReady } from "@strongroom/os/service-manager";
import { type Entropy, type MetricsRegistry, present, type RuntimeParts } from "@strongroom/runtime";
import { installedSites } from "../console/console-files.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { httpOptions, tlsOptions } from "./listener-options.ts";
import { exitOnStopSignals, releaseStopSignals } from "./stop-signals.ts";
import { type Wait, waitingCore } from "./waiting-core.ts";

interface WaitingListenerParts extends RuntimeParts {
  /** Returns the settings with the current certificates. */
  readonly settings: () => Pick<NodeSettings, "listeners" | "ui" | "bodyMemoryBytes">;
  readonly entropy: Entropy;
  readonly metrics: MetricsRegistry;
}

const GRACE_MS = 250;

export class WaitingListener {
  readonly #parts: WaitingListenerParts;
  readonly #servers: HttpServer[] = [];
  #wait: Wait | undefined;
  /** Opening and closing take turns. */
  #turn: Promise<unknown> = Promise.resolve();
  #hasNotified = false;

  constructor(parts: WaitingListenerParts) {
    this.#parts = parts;
  }

  /**
   * Listens, unless it does already. Unless `isStarting`, the service manager hears that the start has ended, because the wait
   * can outlast its patience. Rejects if an address cannot be used.
   */
  async open(wait: Wait, { isStarting }: { readonly isStarting?: true } = {}): Promise<void> {
    this.#wait = wait;
    exitOnStopSignals();
    await this.#inTurn(() => this.#listen());
    if (isStarting || this.#hasNotified) return;
    this.#hasNotified = true;
    notifyReady(process.env, this.#parts.logger);
  }

  /** Applies the current certificates. */
  reloadCertificates(): void {
    for (const [i, { tls }] of this.#parts.settings().listeners.entries())
      if (tls !== undefined) this.#servers[i]?.setTls(tlsOptions(tls));
  }

  /** Resolves when the addresses are free. Idempotent. */
  close(): Promise<void> {
    releaseStopSignals();
    return this.#inTurn(async () => {
      await Promise.all(this.#servers.splice(0).map((server) => server.close(GRACE_MS)));
    });
  }

  async #listen(): Promise<void> {
    if (this.#servers.length > 0) return;
    // The main thread of a node that never waits does without this code.
    const { BodyMemory, startHttpServer } = await import("@strongroom/api/http");
    const { settings, metrics: _, ...world } = this.#parts;
    const { listeners, ui, bodyMemoryBytes: limitBytes } = settings();
    const core = waitingCore(() => present(this.#wait, "it listens only for a reason"), this.#parts);
    const bodies = new BodyMemory({ counts: new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT), slot: 0, limitBytes });
    const sites = ui === true ? installedSites(world) : undefined;
    for (const listener of listeners)
      this.#servers.push(
        await startHttpServer({ ...httpOptions(listener), console: sites }, { ...world, core, bodies }),
      );
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const changed = this.#turn.then(change);
    this.#turn = changed.catch(() => {});
    return changed;
  }
}
