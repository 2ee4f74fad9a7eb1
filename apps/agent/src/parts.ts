import type { ConsumerName, DeliveryParts } from "@strongroom/delivery";
import type { Entropy, Random, RuntimeParts } from "@strongroom/runtime";
import type { AgentMetrics } from "./agent-metrics.ts";

/** The outside world, as every part of the agent gets it. */
export interface Parts extends RuntimeParts {
  readonly entropy: Entropy;
  readonly random: Random;
  /** The forward proxy for all requests to the cluster, in place of that of `HTTPS_PROXY`. */
  readonly proxy?: URL | undefined;
  /** Replaces the network in a test. */
  readonly http?: DeliveryParts["http"] | undefined;
  /** The name in reports and turns. */
  readonly consumer?: ConsumerName | undefined;
  readonly metrics: AgentMetrics;
  /** The variables that templates and commands see. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}
