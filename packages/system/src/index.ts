/** The endpoints of `sys/`, `auth/token/` and `identity/`. `Core.open` takes them. */
import type { Endpoints } from "@strongroom/core/endpoint";
import { metricsResponse } from "./node/metrics.ts";
import { ROLLOUT_JOBS } from "./rollouts/groups.ts";
import { stoppedRolloutSource } from "./rollouts/stopped-source.ts";
import { systemBackends } from "./system-backend.ts";

export const ENDPOINTS: Endpoints = {
  backends: systemBackends,
  identityJobs: [ROLLOUT_JOBS],
  expiring: (services) => [stoppedRolloutSource(services)],
  metrics: metricsResponse,
};
