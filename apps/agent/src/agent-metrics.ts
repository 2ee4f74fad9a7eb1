/** The agent's metrics. Those that Vault's agent also has keep its names. */
import { type Counter, type Gauge, MetricsRegistry, type MetricsSnapshot } from "@strongroom/runtime";

export class AgentMetrics {
  readonly #registry = new MetricsRegistry();
  readonly logins: Counter = this.#registry.counter("vault_agent_auth_success", "Successful logins.");
  readonly failedLogins: Counter = this.#registry.counter("vault_agent_auth_failure", "Failed logins.");
  readonly authenticated: Gauge = this.#registry.gauge("vault_agent_authenticated", "1 while the agent has a token.");
  readonly proxied: Counter = this.#registry.counter("vault_agent_proxy_success", "Proxied requests that succeeded.");
  readonly refused: Counter = this.#registry.counter(
    "vault_agent_proxy_client_error",
    "Proxied requests that the cluster answered with an error.",
  );
  readonly unanswered: Counter = this.#registry.counter(
    "vault_agent_proxy_error",
    "Proxied requests that no node answered.",
  );
  readonly cacheHits: Counter = this.#registry.counter("vault_agent_cache_hit", "Requests answered from the cache.");
  readonly cacheMisses: Counter = this.#registry.counter(
    "vault_agent_cache_miss",
    "Requests that were not in the cache.",
  );
  readonly writes: Counter = this.#registry.counter(
    "strongroom_agent_writes_total",
    "Files that templates have replaced.",
  );
  readonly failures: Counter = this.#registry.counter(
    "strongroom_agent_template_failures_total",
    "Failed attempts to render a template, write it or run its command.",
  );
  readonly failing: Gauge = this.#registry.gauge(
    "strongroom_agent_templates_failing",
    "Templates that are failing or stale.",
  );
  readonly waiting: Gauge = this.#registry.gauge(
    "strongroom_agent_templates_waiting",
    "Templates whose new value waits, as for a turn.",
  );
  readonly leases: Gauge = this.#registry.gauge("strongroom_agent_leases", "Leases that templates and the cache hold.");
  readonly watches: Gauge = this.#registry.gauge("strongroom_agent_watches", "Connected watches.");

  /** Counts a request that the agent has made for its own token and templates. */
  count(kind: string): void {
    this.#registry
      .counter("strongroom_agent_requests_total", "The agent's own requests: login, read, issue, renew or revoke.", {
        kind,
      })
      .add();
  }

  /** Vault's proxy has `vault_proxy_` in place of `vault_agent_`. */
  snapshot(program: "agent" | "proxy"): MetricsSnapshot {
    const { families } = this.#registry.snapshot();
    return {
      families: families.map((one) => ({ ...one, name: one.name.replace("vault_agent_", `vault_${program}_`) })),
    };
  }
}
