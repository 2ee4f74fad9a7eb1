/** Connects the scheduler to the mounts and identity stores whose jobs it does. */

import { type JobContext, type JobKind, jobAt, type Pacer } from "@strongroom/logical";
import type { Verdict } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "./background/background-work.ts";
import { releaseOf } from "./background/hold.ts";
import type { LeaderStore } from "./background/leader-store.ts";
import { backupJobs } from "./backup/backup-job.ts";
import { accountIn } from "./budgets/budgets.ts";
import { Hold } from "./budgets/pool.ts";
import { enterNamespace, isBehindSeal, lockedBy, type Namespace, ownerId, ROOT_NAMESPACE } from "./common/namespace.ts";
import { findRehearsal, isRehearsed } from "./common/rehearsal-row.ts";
import { IDENTITY_MOUNT_UUID, SYSTEM_SCOPE, scopesOf } from "./common/system-scope.ts";
import type { CoreServices } from "./endpoint/services.ts";
import { JobKeeper } from "./jobs/job-keeper.ts";
import { jobMetrics } from "./jobs/job-metrics.ts";
import type { CoreJobKind, JobOwner, JobOwners } from "./jobs/job-owner.ts";
import type { JobPlanner } from "./jobs/job-planner.ts";
import type { JobRows } from "./jobs/job-rows.ts";
import { JobRunner } from "./jobs/job-runner.ts";
import { scheduler } from "./jobs/scheduler.ts";
import { EngineWork, type EngineWorkParts } from "./mounts/engine-work.ts";
import { IDENTITY_MOUNT, SYSTEM_MOUNT } from "./mounts/mount-entry.ts";
import type { Mount } from "./mounts/mount-table.ts";
import type { NamespaceStore } from "./namespaces/namespace-store.ts";
import { delegatedWork, requireUnlockedNow } from "./standing/delegated-work.ts";

export interface SchedulerServices
  extends Pick<
    CoreServices,
    | "dependencies"
    | "budgets"
    | "namespaces"
    | "namespaceKeys"
    | "trashedNamespaces"
    | "mounts"
    | "identities"
    | "bounds"
    | "policies"
    | "passwordPolicies"
    | "tokens"
    | "roles"
    | "leases"
    | "schedules"
  > {
  readonly rows: JobRows;
  readonly planner: JobPlanner;
  readonly identityJobs: readonly CoreJobKind[];
  readonly consumerVerdict: (
    work: { readonly tx: Transaction; readonly pacer: Pacer },
    path: string,
  ) => Promise<Verdict>;
}

/** Register the tasks with the background work. */
export function createScheduler(services: SchedulerServices): readonly BackgroundTask[] {
  const { dependencies, rows, planner, budgets, namespaces } = services;
  const { store, timers, logger } = dependencies;
  const metrics = jobMetrics(dependencies.metrics);
  const owners = ownersOf(services);
  const runner = new JobRunner({
    rows,
    planner,
    owners,
    metrics,
    timers,
    logger,
    pacerOf: (mount, signal) =>
      budgets.pacer(accountIn(namespaces.latest.ownerOf(mount) ?? ROOT_NAMESPACE, mount.uuid), { signal }),
  });
  return [scheduler(runner, timers, () => store.logTimeMs()), new JobKeeper({ rows, owners, runner, metrics })];
}

export function ownersOf(services: SchedulerServices): JobOwners {
  const { namespaces, namespaceKeys, mounts } = services;
  const system = systemOwner(services);
  return {
    find(tx, ref, pathOfJob) {
      if (ref.uuid === SYSTEM_MOUNT.uuid && ref.namespaceId === undefined) return system;
      const namespace = namespaces.tree(tx, "read").ownerOf(ref);
      if (namespace === undefined || namespace.closing)
        return deleted(services.trashedNamespaces.has(tx, ownerId(ref)));
      const all = mounts.all(tx, "read");
      if (ref.uuid !== IDENTITY_MOUNT_UUID && all.entries.enabled(ref.uuid) === undefined)
        return deleted(all.entries.trashed(ref.uuid) !== undefined);
      if (isBehindSeal(namespace) || !namespaceKeys.isOpen(namespace)) return "waits";
      const mayBeExempt = ref.uuid === IDENTITY_MOUNT_UUID && lockedBy(namespace) !== undefined;
      const job = mayBeExempt && pathOfJob ? jobAt(services.identityJobs, pathOfJob()) : undefined;
      if (job?.kind.endsAccess) return identityOwner(services, namespace);
      if (lockedBy(namespace) !== undefined) return "waits";
      if (ref.uuid === IDENTITY_MOUNT_UUID) return identityOwner(services, namespace);
      const mount = all.enabled(ref.uuid);
      return mount === undefined ? "waits" : mountOwner(services, namespace, mount);
    },
  };
}

function deleted(isTrashed: boolean): "gone" | "trashed" {
  return isTrashed ? "trashed" : "gone";
}

/** Its rows are newer than the index of jobs, so it never needs a backfill. */
function systemOwner({ dependencies, schedules }: SchedulerServices): JobOwner {
  return {
    namespace: ROOT_NAMESPACE,
    path: SYSTEM_MOUNT.path,
    scope: SYSTEM_SCOPE,
    kinds: [backupJobs({ ...dependencies, schedules })],
    view: (tx) => schedules.view(tx),
  };
}

function identityOwner({ identities, identityJobs }: SchedulerServices, namespace: Namespace): JobOwner {
  return {
    namespace,
    path: IDENTITY_MOUNT.path,
    scope: scopesOf(namespace).identity,
    kinds: identityJobs,
    view: (tx) => identities.rows.view(enterNamespace(tx, namespace)),
  };
}

function mountOwner(services: SchedulerServices, namespace: Namespace, mount: Mount): JobOwner {
  return {
    namespace,
    path: mount.entry.path,
    scope: mount.scope,
    kinds: (mount.backend.jobs ?? []).map((kind) => inCore(services, namespace, mount, kind)),
    view: (tx) => services.mounts.storage(tx, mount),
    isRehearsed: (tx) => isRehearsed(findRehearsal(services.identities.rows, tx), namespace),
  };
}

/** Gives an engine's job the context that engines know. */
function inCore(services: SchedulerServices, namespace: Namespace, { info }: Mount, kind: JobKind): CoreJobKind {
  if ("apply" in kind) return kind;
  const { dependencies, budgets, mounts, passwordPolicies, leases } = services;
  return {
    ...kind,
    run: async ({ store, pacer, signal }, name) => {
      const commands = untilLocked(services.namespaces, store, namespace);
      const work = new EngineWork({ ...dependencies, mounts, passwordPolicies, mount: info, signal, pacer, commands });
      const memory = new Hold(budgets.jobs, accountIn(namespace, info.uuid));
      const context: JobContext = {
        ...work.withLease(undefined),
        ...delegatedWork(services, namespace, work, store),
        metrics: dependencies.metrics,
        memory,
        releasedMs: (await store.readLocally(releaseOf))?.releasedMs,
        someLease: (test) => leases.revoker.someLease(store, info.uuid, test),
        consumerVerdict: (secret) => store.read((tx) => services.consumerVerdict({ tx, pacer }, info.path + secret)),
      };
      try {
        return (await kind.run(context, name)) ?? undefined;
      } finally {
        memory.release();
      }
    },
  };
}

/**
 * A run that meets a lock begins nothing. Once it has committed an intention, such as a pending password, it may still
 * record the outcome. Work by delegation checks the lock before each of its steps.
 */
function untilLocked(
  namespaces: NamespaceStore,
  store: LeaderStore,
  namespace: Namespace,
): EngineWorkParts["commands"] {
  let hasBegun = false;
  return {
    read: (body) => store.read(body),
    async write(body) {
      const { result, isDirty } = await store.write(async (tx) => {
        if (!hasBegun) requireUnlockedNow(namespaces, tx, namespace);
        return { result: await body(tx), isDirty: tx.dirty };
      });
      hasBegun ||= isDirty;
      return result;
    },
  };
}
