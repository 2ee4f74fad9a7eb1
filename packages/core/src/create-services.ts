/** Creates the services of a core, and registers their background work. */

import { presentAt } from "@strongroom/logical";
import type { Verdict } from "@strongroom/runtime";
import { AuditTable } from "./audit/audit-table.ts";
import { ConfiguredAuditDevices } from "./audit/configured-devices.ts";
import type { BackgroundWork } from "./background/background-work.ts";
import { HoldReporter } from "./background/hold.ts";
import { BackupKeeper } from "./backup/backup-keeper.ts";
import { LoadedSnapshots } from "./backup/loaded-snapshots.ts";
import { ReadBacks } from "./backup/read-backs.ts";
import { Schedules } from "./backup/schedules.ts";
import { createScheduler, ownersOf, type SchedulerServices } from "./create-scheduler.ts";
import type { CoreDependencies } from "./endpoint/dependencies.ts";
import type { Endpoints } from "./endpoint/endpoints.ts";
import type { CoreServices } from "./endpoint/services.ts";
import type { SystemBackend } from "./endpoint/system-path.ts";
import { authoritySource, listenerSource } from "./expiring/certificate-sources.ts";
import { ExpiringCounter } from "./expiring/expiring-metrics.ts";
import { jobSource } from "./expiring/job-source.ts";
import { ageSource } from "./expiring/mount-sources.ts";
import { standingSource } from "./expiring/standing-source.ts";
import { timedChangeSource } from "./expiring/timed-change-source.ts";
import { tokenSource } from "./expiring/token-source.ts";
import { ChangeFeed } from "./feed/change-feed.ts";
import { feedSweeper } from "./feed/feed-sweeper.ts";
import { CHANGE_JOBS } from "./history/change-rows.ts";
import { moveSweepJob } from "./history/move-sweep.ts";
import { Idempotency } from "./idempotency/idempotency.ts";
import { IdempotencySweeper } from "./idempotency/idempotency-sweeper.ts";
import { Bounds } from "./identity/bounds.ts";
import { EXPIRY_JOBS } from "./identity/expiring-rows.ts";
import { groupSweepJobs, trashedGroupJobs } from "./identity/group-sweeper.ts";
import { Identities } from "./identity/identities.ts";
import { IdentityRows } from "./identity/identity-rows.ts";
import { keyRotationJobs } from "./identity/oidc/key-rotation.ts";
import { TIMED_CHANGE_JOBS } from "./identity/timed-changes.ts";
import { importSettler } from "./import/import-settler.ts";
import type { CoreJobKind } from "./jobs/job-owner.ts";
import { JobPlanner } from "./jobs/job-planner.ts";
import { JobRows } from "./jobs/job-rows.ts";
import { createLeases, type Leases } from "./lease/leases.ts";
import { MountSweeper } from "./lease/mount-sweeper.ts";
import { KEPT_REVOCATION_JOBS, Revocations } from "./lease/revocations.ts";
import { ChangeRecorder } from "./mounts/change-recorder.ts";
import { Mounts } from "./mounts/mounts.ts";
import { KeyKeeper } from "./namespaces/key-keeper.ts";
import { lostKeySweeper } from "./namespaces/lost-key-sweeper.ts";
import { NamespaceKeys } from "./namespaces/namespace-keys.ts";
import { NamespaceRekeys } from "./namespaces/namespace-rekeys.ts";
import { NamespaceSeals } from "./namespaces/namespace-seals.ts";
import { NamespaceStore } from "./namespaces/namespace-store.ts";
import { namespaceSweeper } from "./namespaces/namespace-sweeper.ts";
import { ShareCollection } from "./namespaces/share-collection.ts";
import { TrashedNamespaces } from "./namespaces/trashed-namespaces.ts";
import { VolatileSecrets } from "./namespaces/volatile-secrets.ts";
import { keyRotation } from "./node/key-rotation.ts";
import { VersionRecorder } from "./node/version-history.ts";
import { pluginFactory } from "./plugins/plugin-backend.ts";
import { PluginCalls } from "./plugins/plugin-calls.ts";
import { PluginHost } from "./plugins/plugin-host.ts";
import { databasePluginObstacle } from "./plugins/plugin-obstacle.ts";
import { PasswordPolicyStore } from "./policies/password-policy-store.ts";
import { PolicyStore } from "./policies/policy-store.ts";
import { LeaseQuotas } from "./quotas/lease-quotas.ts";
import { QuotaStore } from "./quotas/quota-store.ts";
import { RateLimiter } from "./quotas/rate-limiter.ts";
import { SHARE_JOBS } from "./shares/share-rows.ts";
import { ShareStore } from "./shares/share-store.ts";
import { StandingService } from "./standing/standing-service.ts";
import { OpenStreams } from "./streams/open-streams.ts";
import { Tickets } from "./streams/tickets.ts";
import { BATCH_LOGIN_JOBS } from "./token/batch-logins.ts";
import { cutoffJobs } from "./token/cutoffs.ts";
import { TokenRoles } from "./token/token-role.ts";
import { tokenServices } from "./token/token-services.ts";
import { TokenSweeper } from "./token/token-sweeper.ts";
import { TokenTidier } from "./token/token-tidier.ts";
import { TrashStore } from "./trash/trash-store.ts";
import { TrashedPlaces } from "./trash/trashed-places.ts";
import { ResponseWrapper } from "./wrapping/response-wrapper.ts";

export function createServices(
  dependencies: CoreDependencies,
  endpoints: Endpoints,
  background: BackgroundWork,
  { handle, systems }: Pick<CoreServices, "handle"> & { readonly systems: () => readonly SystemBackend[] },
): CoreServices {
  const { store, barrier, backends, budgets, entropy, logger, metrics } = dependencies;
  const namespaces = new NamespaceStore(barrier);
  const secrets = new VolatileSecrets(dependencies);
  const keys = new NamespaceKeys(barrier, namespaces, secrets);
  const collection = new ShareCollection({ ...dependencies, namespaces, secrets });
  const sealParts = { ...dependencies, namespaces, secrets, keys, collection };
  const seals = new NamespaceSeals(sealParts);
  const jobs = new JobRows(barrier, keys);
  const planner = new JobPlanner(jobs, () => store.logTimeMs());
  const { leaseTtls, userLockout } = dependencies;
  const mounts = new Mounts(
    barrier,
    backends,
    leaseTtls,
    userLockout,
    keys,
    planner,
    (tx, mount) => changes.logOf(tx, mount),
    {
      factoryOf: (entry, plugin) => pluginFactory(entry, plugin, () => services.plugins),
      obstacleIn: (tx, namespace, move) => databasePluginObstacle({ keys, identityRows }, tx, { namespace, move }),
    },
  );
  const identityRows = new IdentityRows(keys, (tx, scope) => planner.watcher(tx, scope, identityJobs));
  const identities = new Identities(
    identityRows,
    () => store.logTimeMs(),
    (tx) => endpoints.requireAliasSpellings(tx, barrier),
  );
  const bounds = new Bounds(identities, namespaces, () => store.logTimeMs());
  const identityJobs: readonly CoreJobKind[] = [
    EXPIRY_JOBS,
    groupSweepJobs(identities.groups),
    trashedGroupJobs(identityRows, identities.groups),
    keyRotationJobs(identities.oidc, entropy),
    cutoffJobs(identities.rows, (leader) => standing.stopEnded(leader)),
    BATCH_LOGIN_JOBS,
    TIMED_CHANGE_JOBS,
    moveSweepJob(identityRows, () => dependencies.auditMembers()),
    CHANGE_JOBS,
    SHARE_JOBS,
    KEPT_REVOCATION_JOBS,
    ...endpoints.identityJobs(() => services, systems),
  ];
  const schedules = new Schedules({ barrier, planner });
  const shares = new ShareStore({
    rows: identityRows,
    mounts,
    bounds,
    policyLife: (tx, name) => policies.lifeOf(tx, name),
    nowMs: () => store.logTimeMs(),
  });
  const changes: ChangeRecorder = new ChangeRecorder({
    rows: identityRows,
    isProtected: (tx, mount, name) => shares.approvers(tx, mount).some(({ folder }) => name.startsWith(folder)),
  });
  const policies: PolicyStore = new PolicyStore(keys, identities, () => store.logTimeMs(), shares);
  const passwordPolicies = new PasswordPolicyStore(keys);
  const auditTable = new AuditTable(barrier);
  const leaseQuotas = new LeaseQuotas(dependencies);
  const leases: Leases = createLeases({
    ...dependencies,
    mounts,
    namespaces,
    keys,
    leaseQuotas,
    bounds,
    // Leases end tokens, and tokens have leases, so one of them gets its reference to the other later.
    tokens: {
      expire: (leader, hashes) => tokenSweeper.expire(leader, hashes),
      revoke: (leader, hashes) => tokenSweeper.revoke(leader, hashes),
    },
    context: (tx, mount, wait) => {
      const storage = mounts.storage(tx, mount);
      const nowMs = store.logTimeMs();
      const presentMs = (): number => presentAt(store, nowMs);
      return { storage, nowMs, presentMs, mount: mount.info, entropy, kdf: dependencies.kdf, ...wait };
    },
    onWorked: (mountUuid) => {
      if (mountSweeper.waitsFor(mountUuid)) void background.run(mountSweeper.name);
    },
  });
  const tokens = tokenServices({
    barrier,
    mounts,
    identities,
    namespaces,
    leases: leases.manager,
    bounds,
    entropy,
  });
  const revocations = new Revocations({ mounts, namespaces, keys, rows: identityRows });
  const mountSweeper = new MountSweeper({ mounts, jobs, revocations, leases: leases.tasks, logger, metrics });
  const tokenSweeper = new TokenSweeper(tokens);
  const loadedSnapshots = new LoadedSnapshots(dependencies);
  const readBacks = new ReadBacks({ ...dependencies, schedules });
  const backupKeeper = new BackupKeeper({ ...dependencies, schedules, readBacks, loaded: loadedSnapshots });
  const { configuredAuditDevices = [] } = dependencies;
  const roles = new TokenRoles(keys);
  const trashedNamespaces = new TrashedNamespaces({
    barrier,
    namespaces,
    deleteRows: (leader, prefix) => jobs.deleteWithRows(leader, prefix),
    forgetMounts: (tx, id) => mounts.forgetNamespace(tx, id),
  });
  const trash = new TrashStore({ barrier, views: keys, rows: identityRows });
  const shared = {
    trash,
    trashedNamespaces,
    trashedPlaces: new TrashedPlaces({ mounts, namespaces, trash, trashedNamespaces, nowMs: () => store.logTimeMs() }),
    dependencies,
    budgets,
    namespaces,
    namespaceKeys: keys,
    mounts,
    identities,
    bounds,
    policies,
    passwordPolicies,
    tokens,
    roles,
    leases,
    revocations,
    schedules,
  };
  const scheduled = {
    ...shared,
    rows: jobs,
    planner,
    identityJobs,
    consumerVerdict: (...asked: Parameters<SchedulerServices["consumerVerdict"]>): Promise<Verdict> =>
      endpoints.consumerVerdict(services, ...asked),
  };
  const standing: StandingService = new StandingService({ ...scheduled, systemStanding: endpoints.standing });
  const expiring = [
    jobSource(jobs, ownersOf(scheduled)),
    standingSource(standing, namespaces, keys),
    timedChangeSource(scheduled),
    ageSource(scheduled),
    authoritySource(scheduled),
    listenerSource(dependencies.process),
    tokenSource(tokens.store, namespaces),
    ...endpoints.expiring(scheduled),
  ];
  for (const task of [
    mountSweeper,
    namespaceSweeper({
      namespaces,
      trashed: trashedNamespaces,
      hasMounts: (tx) => mounts.table(tx, "read").state.closing.length > 0,
      logger,
      metrics,
    }),
    lostKeySweeper(sealParts),
    new IdempotencySweeper(barrier),
    feedSweeper(barrier),
    tokenSweeper,
    tokens.batchLogins,
    new HoldReporter(dependencies),
    ...createScheduler(scheduled),
    new ExpiringCounter(expiring, metrics),
    backupKeeper,
    new TokenTidier({ tokens: tokens.store, logger }),
    new VersionRecorder({ barrier, program: dependencies }),
    keyRotation(barrier, logger),
    ...leases.background,
    importSettler({ ...scheduled, leaseQuotas }),
    ...(configuredAuditDevices.length === 0
      ? []
      : [new ConfiguredAuditDevices(configuredAuditDevices, { table: auditTable, entropy })]),
  ]) {
    background.register(task);
  }
  const onKeysWiped = (): void => {
    // No row has changed, so the caches may be filled again from any snapshot.
    for (const cache of [mounts, identities, policies, shares]) cache.onInvalidation({ type: "all", index: 0 });
    mounts.release((entry) => {
      const owner = namespaces.latest.ownerOf(entry);
      return owner === undefined || !keys.isOpen(owner);
    });
  };
  const wrapper = new ResponseWrapper({ keys, tokens, namespaces });
  const links = dependencies.plugins;
  const host = links?.host && new PluginHost({ ...dependencies, ...shared, keys, wrapper, hosting: links.host });
  if (host !== undefined) background.register(host);
  const services: CoreServices = {
    ...shared,
    plugins: new PluginCalls({ ...dependencies, links, host }),
    namespaceSeals: seals,
    namespaceRekeys: new NamespaceRekeys({ ...sealParts, seals }),
    volatileSecrets: secrets,
    keyKeeper: new KeyKeeper({ ...sealParts, onKeysWiped }),
    quotas: new QuotaStore({ store, barrier }),
    leaseQuotas,
    limiter: new RateLimiter(),
    shares,
    jobs,
    standing,
    wrapper,
    changes,
    gatekeeper: endpoints.gatekeeper,
    idempotency: new Idempotency(dependencies),
    auditTable,
    loadedSnapshots,
    readBacks,
    backupKeeper,
    feed: new ChangeFeed({ ...dependencies, recordings: mounts.recordings }),
    streams: new OpenStreams({ ...dependencies, authenticator: tokens.authenticator, policies, namespaces }),
    tickets: new Tickets(identities.expiring, barrier, entropy),
    expiring,
    handle,
  };
  for (const task of endpoints.background(services)) background.register(task);
  return services;
}
