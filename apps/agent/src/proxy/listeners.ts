/** All listeners of a configuration, with their proxy and cache. An agent without listeners never loads this module. */
import { allowsDiscovery } from "@strongroom/client/http";
import { followTls } from "../auth/tls-material.ts";
import type { AgentConfig } from "../config/agent-config.ts";
import type { SavedText } from "../host/persistent-cache.ts";
import type { Parts } from "../parts.ts";
import { ApiProxy, type Login } from "./api-proxy.ts";
import { LeaseCache } from "./lease-cache.ts";
import { type Handler, Listener } from "./listener.ts";
import { type Controls, Router } from "./router.ts";
import { Upstream } from "./upstream.ts";

interface ListenersParts extends Parts {
  readonly controls: Controls;
  readonly saved: SavedText | undefined;
}

export class Listeners {
  readonly #config: AgentConfig;
  readonly #parts: ListenersParts;
  readonly #upstream: Upstream;
  readonly #listeners: readonly Listener[];
  readonly #router = Promise.withResolvers<Router>();
  #cache: LeaseCache | undefined;

  /** Throws `AgentError`. */
  constructor(config: AgentConfig, parts: ListenersParts) {
    this.#config = config;
    this.#parts = parts;
    // A certificate of the login method is not among these files, so no client can log in with it through the proxy.
    this.#upstream = new Upstream(config.cluster, followTls(config.cluster, parts.clock), parts);
    const router = this.#router.promise;
    const handler: Handler = {
      serve: async (...args) => (await router).serve(...args),
      upgrade: async (...args) => (await router).upgrade(...args),
    };
    this.#listeners = config.listeners.map((listener) => new Listener(listener, handler, parts));
  }

  get cachedLeases(): number {
    return this.#cache?.size ?? 0;
  }

  /** Binds the addresses. Requests wait for `start`. Throws `AgentError`. */
  async open(): Promise<void> {
    for (const listener of this.#listeners) this.#parts.logger.info("listening", { address: await listener.open() });
  }

  start(delivery: Login): void {
    const parts = { ...this.#parts, upstream: this.#upstream, delivery };
    if (this.#config.autoAuth && allowsDiscovery(parts.environment)) this.#upstream.discover(() => delivery.token);
    const cache = this.#config.cache && new LeaseCache({ ...parts, ownToken: () => delivery.token });
    this.#cache = cache;
    this.#router.resolve(new Router({ ...parts, cache, proxy: new ApiProxy(this.#config, { ...parts, cache }) }));
  }

  reload(): void {
    for (const listener of this.#listeners) listener.reload();
  }

  async close(): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener.close()));
    this.#cache?.close();
    this.#upstream.close();
  }
}
