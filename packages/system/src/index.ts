/** The endpoints of `sys/`, `auth/token/` and `identity/`. `Core.open` takes them. */

import type { Endpoints } from "@strongroom/core/endpoint";
import { EMERGENCY_JOBS } from "./approvals/emergencies.ts";
import { GATEKEEPER } from "./approvals/gatekeeper.ts";
import { noticeJobs, WEBHOOK_STANDING } from "./approvals/notices.ts";
import { REQUEST_JOBS } from "./approvals/request-rows.ts";
import { configuredSchedule } from "./backup/configured-schedule.ts";
import { RivalWatch } from "./backup/rival-watch.ts";
import { ROLLOUT_JOBS } from "./consumers/groups.ts";
import { stoppedRolloutSource } from "./consumers/stopped-source.ts";
import { verdictForJob } from "./consumers/verdict.ts";
import { membershipJobs } from "./identity/membership-end.ts";
import { MigrationRunner } from "./migrations/runner.ts";
import { MIGRATIONS, requireAliasSpellings } from "./migrations/steps.ts";
import { expiringPolicySource, policyEndJobs } from "./policies/policy-ends.ts";
import { removeApplicationRoles } from "./shares/application-roles.ts";
import { systemBackends } from "./system-backend.ts";
import { purgeJobs } from "./trash/trash-purge.ts";

export const ENDPOINTS: Endpoints = {
  backends: systemBackends,
  identityJobs: (services, systems) => [
    ROLLOUT_JOBS,
    ...REQUEST_JOBS,
    EMERGENCY_JOBS,
    noticeJobs(services),
    membershipJobs(services),
    policyEndJobs(services, (tx, name) => removeApplicationRoles({ services: services(), tx }, name)),
    purgeJobs(services, systems),
  ],
  background: (services) => [
    new MigrationRunner(services, MIGRATIONS),
    new RivalWatch(services),
    ...configuredSchedule(services),
  ],
  requireAliasSpellings,
  gatekeeper: GATEKEEPER,
  standing: WEBHOOK_STANDING,
  expiring: (services) => [stoppedRolloutSource(services), expiringPolicySource(services)],
  consumerVerdict: verdictForJob,
};
