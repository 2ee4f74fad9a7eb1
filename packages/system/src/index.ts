/** The endpoints of `sys/`, `auth/token/` and `identity/`. `Core.open` takes them. */
import type { Endpoints } from "@strongroom/core/endpoint";
import { metricsResponse } from "./node/metrics.ts";
import { systemBackends } from "./system-backend.ts";

export const ENDPOINTS: Endpoints = { backends: systemBackends, metrics: metricsResponse };
