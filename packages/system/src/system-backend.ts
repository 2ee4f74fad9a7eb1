/** The mounts that no table lists, `sys/`, `auth/token/` and `identity/`, assembled from their endpoints. */

import type { CoreServices, SystemBackend, SystemPath } from "@strongroom/core/endpoint";
import { IDENTITY_MOUNT, SYSTEM_MOUNT, TOKEN_MOUNT } from "@strongroom/core/mounts";
import { defineBackend, type MissingOperations } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { changePath, changePlanPath } from "./approvals/change-path.ts";
import { approvalPaths } from "./approvals/paths.ts";
import { requestPlanPath } from "./approvals/request-plan.ts";
import { auditDevicePath, auditPath } from "./audit/audit.ts";
import { auditHashPath } from "./audit/audit-hash.ts";
import { auditHeaderPath, auditHeadersPath } from "./audit/audit-headers.ts";
import { auditHeadsPath } from "./audit/audit-heads.ts";
import { auditSearchPath } from "./audit/audit-search.ts";
import { auditStatusPath } from "./audit/audit-status.ts";
import { auditTestPath } from "./audit/audit-test.ts";
import { importedSaltPath } from "./audit/imported-salts.ts";
import { holdNamePaths } from "./backup/hold-names.ts";
import { holdRecordPaths } from "./backup/hold-records.ts";
import { holdCopyPath } from "./backup/hold-release.ts";
import { holdTaskPaths } from "./backup/hold-tasks.ts";
import { raftHoldPath } from "./backup/raft-hold.ts";
import { snapshotAutoPaths } from "./backup/snapshot-auto.ts";
import { snapshotLoadPaths } from "./backup/snapshot-load.ts";
import { batchDeletePath } from "./batch/batch-delete.ts";
import { batchReadPath } from "./batch/batch-read.ts";
import { batchRecoverPath } from "./batch/batch-recover.ts";
import { batchWritePath } from "./batch/batch-write.ts";
import { changesPath } from "./changes/changes-path.ts";
import { revertPath } from "./changes/revert-path.ts";
import { importStampPath } from "./common/import-stamp.ts";
import { MISSING_IN_IDENTITY, MISSING_IN_SYS } from "./common/missing-operations.ts";
import type { MountCategory } from "./common/mount-change.ts";
import { acceptPath } from "./conditions/accept.ts";
import { ConditionList } from "./conditions/condition-list.ts";
import { conditionsPath } from "./conditions/conditions.ts";
import { planPath } from "./conditions/plan.ts";
import { corsPath } from "./config/cors.ts";
import { reloadPath } from "./config/reload.ts";
import { sanitizedStatePath } from "./config/sanitized-state.ts";
import { uiHeaderPath, uiHeadersPath } from "./config/ui-headers.ts";
import { consumerReportsPath } from "./consumers/consumer-reports.ts";
import { consumersPath } from "./consumers/consumers.ts";
import { rolloutPaths } from "./consumers/rollouts.ts";
import { turnPaths } from "./consumers/turns.ts";
import { unreportedReadersPath } from "./consumers/unreported-readers.ts";
import { expiringPath } from "./expiring/expiring.ts";
import { standingPaths } from "./expiring/standing.ts";
import { groupMembersPath } from "./groups/group-members.ts";
import { administratorsPath } from "./identity/administrators.ts";
import { identityPaths } from "./identity/identity-backend.ts";
import { mfaValidatePath } from "./identity/mfa-validate.ts";
import { completeImportPaths } from "./import/complete-import.ts";
import { gapPaths } from "./import/gaps.ts";
import { importRecordPaths } from "./import/import-record.ts";
import { importedItemPaths } from "./import/imported.ts";
import { bridgeOpenPaths } from "./import/open.ts";
import { bridgeStatusPaths } from "./import/status.ts";
import { leasesCountPath, leasesPath, leasesTidyPath } from "./leases/leases-irrevocable.ts";
import { leasesListPath, leasesLookupPath } from "./leases/leases-lookup.ts";
import { leaseRenewPaths } from "./leases/leases-renew.ts";
import { leaseRevokePaths } from "./leases/leases-revoke.ts";
import { leaseRevokePrefixPaths } from "./leases/leases-revoke-prefix.ts";
import { formerSharesPath } from "./migrations/former-shares.ts";
import { migrationsPath } from "./migrations/migrations.ts";
import { resumeNamespace, startCluster, startNamespace, suspendNamespace } from "./migrations/steps.ts";
import { internalUiMountPath, internalUiMountsPath } from "./mounts/internal-ui-mounts.ts";
import { keySearchPath } from "./mounts/key-search.ts";
import { mountPath } from "./mounts/mount.ts";
import { mountTunePath } from "./mounts/mount-tune.ts";
import { mountsPath } from "./mounts/mounts.ts";
import { movePlanPath } from "./mounts/move-plan.ts";
import { remountPath, remountStatusPath } from "./mounts/remount.ts";
import { namespaceLockPaths } from "./namespaces/api-lock.ts";
import { namespacePath } from "./namespaces/namespace.ts";
import { namespaceRekeyPaths } from "./namespaces/namespace-rekey.ts";
import { namespaceSealPaths } from "./namespaces/namespace-seal.ts";
import { internalUiNamespacesPath, namespacesPath } from "./namespaces/namespaces.ts";
import { counterPaths } from "./node/counters.ts";
import { haStatusPath } from "./node/ha-status.ts";
import { healthPath } from "./node/health.ts";
import { hostInfoPath } from "./node/host-info.ts";
import { inFlightRequestsPath } from "./node/in-flight-requests.ts";
import { leaderPath } from "./node/leader.ts";
import { lockedUsersPath, unlockUserPath } from "./node/locked-users.ts";
import { loggersPaths } from "./node/loggers.ts";
import { membersPath } from "./node/members.ts";
import { metricsPath } from "./node/metrics.ts";
import { overviewPath } from "./node/overview.ts";
import { replicationStatusPath } from "./node/replication-status.ts";
import { stepDownPath } from "./node/step-down.ts";
import { versionHistoryPath } from "./node/version-history.ts";
import { offboardPaths } from "./offboard/offboard.ts";
import { openApiPath } from "./openapi.ts";
import { catalogEntryPath } from "./plugins/catalog-entry.ts";
import { catalogPath, catalogTypePath } from "./plugins/catalog-list.ts";
import { pinPaths } from "./plugins/pins.ts";
import { reloadPluginPaths } from "./plugins/reload.ts";
import { capabilitiesPaths } from "./policies/capabilities.ts";
import { internalUiResultantAclPath } from "./policies/internal-ui-resultant-acl.ts";
import { policiesAclPath, policyPath } from "./policies/policies-acl.ts";
import { policiesAclNamePath, policyNamePath } from "./policies/policies-acl-name.ts";
import { policiesDetailedPaths } from "./policies/policies-detailed.ts";
import { policiesDiffPath } from "./policies/policies-diff.ts";
import { policiesExplainPath } from "./policies/policies-explain.ts";
import { policiesPasswordPath } from "./policies/policies-password.ts";
import { policiesPasswordGeneratePath } from "./policies/policies-password-generate.ts";
import { policiesPasswordNamePath } from "./policies/policies-password-name.ts";
import { policiesValidatePath } from "./policies/policies-validate.ts";
import { policiesWhoCanPath } from "./policies/policies-who-can.ts";
import { leaseQuotaPath, leaseQuotasPath } from "./quotas/lease-count.ts";
import { quotasConfigPath, rateLimitPath, rateLimitsPath } from "./quotas/quotas.ts";
import { raftAutopilotConfigurationPath, raftAutopilotStatePath } from "./raft/raft-autopilot.ts";
import { raftBootstrapPaths } from "./raft/raft-bootstrap.ts";
import { raftConfigurationPath } from "./raft/raft-configuration.ts";
import { raftDigestPath } from "./raft/raft-digest.ts";
import { raftJoinPath } from "./raft/raft-join.ts";
import { raftJoinTokenPath } from "./raft/raft-join-token.ts";
import { raftDemotePath, raftPromotePath, raftRemovePeerPath, raftTransferLeaderPath } from "./raft/raft-members.ts";
import { raftReadLeasesPath } from "./raft/raft-read-leases.ts";
import { raftSnapshotForcePath, raftSnapshotPath } from "./raft/raft-snapshot.ts";
import { ceremoniesPath, ceremonyPath, ceremonyWatchPath } from "./seal/ceremony.ts";
import { ceremonyClusterPath, ceremonyMembersPath } from "./seal/ceremony-cluster.ts";
import { custodianProofPath } from "./seal/custodian-proof.ts";
import { custodiansPath } from "./seal/custodians.ts";
import { decodeTokenPath } from "./seal/decode-token.ts";
import { generateRootAttemptPaths } from "./seal/generate-root-attempt.ts";
import { generateRootUpdatePaths } from "./seal/generate-root-update.ts";
import { initPath } from "./seal/init.ts";
import { memberUnsealPath } from "./seal/member-unseal.ts";
import { rekeyBackupPaths } from "./seal/rekey-backup.ts";
import { rekeyInitPaths } from "./seal/rekey-init.ts";
import { rekeyUpdatePaths } from "./seal/rekey-update.ts";
import { rekeyVerifyPaths } from "./seal/rekey-verify.ts";
import { keyStatusPath, rotateConfigPaths, rotatePaths } from "./seal/rotate.ts";
import { sealPath } from "./seal/seal.ts";
import { sealStatusPath } from "./seal/seal-status.ts";
import { setupStatusPath } from "./seal/setup-status.ts";
import { startRootTokenPath } from "./seal/start-root-token.ts";
import { unsealPath } from "./seal/unseal.ts";
import { sharesAt } from "./shares/named-share.ts";
import { protectionsPath } from "./shares/protections.ts";
import { sharesPath } from "./shares/shares.ts";
import { auditTailPath } from "./streams/audit-tail.ts";
import { eventsSubscribePath } from "./streams/events-subscribe.ts";
import { leasesWatchPath } from "./streams/leases-watch.ts";
import { monitorPath } from "./streams/monitor.ts";
import { watchPath } from "./streams/watch.ts";
import { websocketTicketPath } from "./streams/websocket-ticket.ts";
import { tokenAccessorsPath } from "./token/accessors.ts";
import { tokenCreatePaths } from "./token/create.ts";
import { tokenLogoutAfterPath, tokenLogoutPath } from "./token/logout.ts";
import { tokenLookupAccessorPath, tokenLookupPath, tokenLookupSelfPath } from "./token/lookup.ts";
import { tokenRenewAccessorPath, tokenRenewPath, tokenRenewSelfPath } from "./token/renew.ts";
import { tokenRevokeAccessorPath, tokenRevokePaths, tokenRevokeSelfPath } from "./token/revoke.ts";
import { tokenRevokeBatchPath } from "./token/revoke-batch.ts";
import { tokenRolePath, tokenRolesPath } from "./token/roles.ts";
import { tokenTidyPath } from "./token/tidy.ts";
import { hashPaths } from "./tools/hash.ts";
import { randomPaths } from "./tools/random.ts";
import { trashConfigPath } from "./trash/trash-config.ts";
import { trashListPaths } from "./trash/trash-list.ts";
import { trashPurgePath } from "./trash/trash-purge.ts";
import { trashRestorePath } from "./trash/trash-restore.ts";
import { wrappingLookupPath } from "./wrapping/lookup.ts";
import { rewrapPath } from "./wrapping/rewrap.ts";
import { unwrapPath } from "./wrapping/unwrap.ts";
import { wrapPath } from "./wrapping/wrap.ts";

/** Endpoints that concern the whole cluster. Only the root namespace has them. */
const SYSTEM_PATHS = [
  administratorsPath,
  auditPath,
  auditDevicePath,
  auditTestPath,
  auditHashPath,
  importedSaltPath,
  auditHeaderPath,
  auditHeadersPath,
  auditHeadsPath,
  auditStatusPath,
  loggersPaths,
  monitorPath,
  ceremoniesPath,
  ceremonyPath,
  ceremonyWatchPath,
  ceremonyMembersPath,
  startRootTokenPath,
  ceremonyClusterPath,
  corsPath,
  reloadPath,
  sanitizedStatePath,
  uiHeaderPath,
  uiHeadersPath,
  custodianProofPath,
  custodiansPath,
  decodeTokenPath,
  generateRootAttemptPaths,
  bridgeOpenPaths,
  completeImportPaths,
  generateRootUpdatePaths,
  haStatusPath,
  healthPath,
  hostInfoPath,
  inFlightRequestsPath,
  (services: CoreServices) => initPath(services, startCluster),
  migrationsPath,
  setupStatusPath,
  overviewPath,
  keyStatusPath,
  leaderPath,
  leasesTidyPath,
  leaseQuotaPath,
  leaseQuotasPath,
  quotasConfigPath,
  rateLimitPath,
  rateLimitsPath,
  raftAutopilotConfigurationPath,
  raftAutopilotStatePath,
  raftReadLeasesPath,
  planPath,
  catalogEntryPath,
  catalogTypePath,
  pinPaths,
  raftBootstrapPaths,
  raftConfigurationPath,
  raftDemotePath,
  raftDigestPath,
  raftHoldPath,
  holdCopyPath,
  holdNamePaths,
  holdTaskPaths,
  holdRecordPaths,
  raftJoinPath,
  raftJoinTokenPath,
  raftPromotePath,
  raftRemovePeerPath,
  raftSnapshotForcePath,
  raftSnapshotPath,
  raftTransferLeaderPath,
  rekeyBackupPaths,
  rekeyInitPaths,
  rekeyUpdatePaths,
  rekeyVerifyPaths,
  rotateConfigPaths,
  rotatePaths,
  sealPath,
  sealStatusPath,
  snapshotAutoPaths,
  snapshotLoadPaths,
  replicationStatusPath,
  stepDownPath,
  trashConfigPath,
  unsealPath,
  memberUnsealPath,
];

/** Endpoints that every namespace has. They must touch nothing outside of their transaction's namespace. */
const NAMESPACE_PATHS = [
  auditSearchPath,
  auditTailPath,
  counterPaths,
  mountPaths("auth"),
  batchReadPath,
  bridgeStatusPaths,
  hashPaths,
  importRecordPaths,
  gapPaths,
  importedItemPaths,
  importStampPath,
  internalUiMountPath,
  internalUiMountsPath,
  internalUiNamespacesPath,
  internalUiResultantAclPath,
  leaseRenewPaths,
  leaseRevokePaths,
  leaseRevokePrefixPaths,
  leasesCountPath,
  leasesListPath,
  leasesLookupPath,
  leasesWatchPath,
  leasesPath,
  lockedUsersPath,
  membersPath,
  mfaValidatePath,
  mountPaths("secret"),
  namespaceLockPaths,
  (services: CoreServices) =>
    namespacePath(services, { onCreate: startNamespace, onTrash: suspendNamespace, onRestore: resumeNamespace }),
  namespaceSealPaths,
  namespacesPath,
  policiesAclPath,
  policiesDetailedPaths,
  policiesPasswordGeneratePath,
  policiesPasswordNamePath,
  policiesPasswordPath,
  policyPath,
  randomPaths,
  catalogPath,
  reloadPluginPaths,
  remountPath,
  remountStatusPath,
  rewrapPath,
  rolloutPaths,
  sharesPath,
  protectionsPath,
  formerSharesPath,
  standingPaths,
  unlockUserPath,
  unreportedReadersPath,
  unwrapPath,
  versionHistoryPath,
  wrapPath,
  wrappingLookupPath,
  eventsSubscribePath,
  watchPath,
  websocketTicketPath,
];

/** Endpoints that know all paths, these included. */
const PATHS_ABOUT_PATHS = [
  approvalPaths,
  batchDeletePath,
  batchRecoverPath,
  batchWritePath,
  capabilitiesPaths,
  changePath,
  changePlanPath,
  requestPlanPath,
  changesPath,
  revertPath,
  keySearchPath,
  movePlanPath,
  consumerReportsPath,
  consumersPath,
  expiringPath,
  offboardPaths,
  openApiPath,
  policiesAclNamePath,
  policiesDiffPath,
  policiesExplainPath,
  policiesValidatePath,
  (services: CoreServices, systems: () => readonly SystemBackend[]) => policiesWhoCanPath(services, systems, sharesAt),
  policyNamePath,
  trashListPaths,
  trashPurgePath,
  trashRestorePath,
  turnPaths,
];

const TOKEN_PATHS = [
  tokenAccessorsPath,
  tokenCreatePaths,
  tokenLookupAccessorPath,
  tokenLookupPath,
  tokenLookupSelfPath,
  tokenRenewAccessorPath,
  tokenRenewPath,
  tokenRenewSelfPath,
  tokenRevokeAccessorPath,
  tokenRevokeBatchPath,
  tokenRevokePaths,
  tokenRevokeSelfPath,
  tokenLogoutPath,
  tokenLogoutAfterPath,
  tokenRolePath,
  tokenRolesPath,
];

export function systemBackends(services: CoreServices): readonly SystemBackend[] {
  const conditions = new ConditionList(services, () => backends);
  const backends: readonly SystemBackend[] = [
    {
      ...systemBackend(
        SYSTEM_MOUNT,
        [
          ...SYSTEM_PATHS.flatMap((make) => make(services)),
          metricsPath(services, conditions),
          acceptPath(services, conditions),
          namespaced(conditionsPath(services, () => backends, conditions)),
          ...NAMESPACE_PATHS.flatMap((make) => make(services)).map(namespaced),
          ...PATHS_ABOUT_PATHS.flatMap((make) => make(services, () => backends)).map(namespaced),
        ],
        "The server itself.",
        MISSING_IN_SYS,
      ),
      withOwnSeal: systemBackend(SYSTEM_MOUNT, namespaceRekeyPaths(services).map(namespaced), "A namespace's seal."),
    },
    systemBackend(
      TOKEN_MOUNT,
      [
        ...TOKEN_PATHS.flatMap((make) => make({ ...services, systems: () => backends })).map(namespaced),
        tokenTidyPath(),
      ],
      "Tokens.",
    ),
    systemBackend(
      IDENTITY_MOUNT,
      [...identityPaths(services), groupMembersPath(services)].map(namespaced),
      "Entities, groups and their policies.",
      MISSING_IN_IDENTITY,
    ),
  ];
  return backends;
}

function namespaced(declared: SystemPath): SystemPath {
  return { ...declared, namespaced: true };
}

function systemBackend(
  mount: typeof SYSTEM_MOUNT,
  paths: readonly SystemPath[],
  help: string,
  missing: readonly MissingOperations[] = [],
): SystemBackend {
  const backend = defineBackend({ type: mount.type, help, missing, paths: paths.map((declared) => declared.path) });
  const byDefinition = new Map(paths.map((declared) => [declared.path, declared]));
  return {
    mount: {
      path: mount.path,
      type: mount.type,
      accessor: mount.accessor,
      uuid: mount.uuid,
      options: new Map(),
      config: { defaultLeaseTtlSeconds: 0, maxLeaseTtlSeconds: 0 },
    },
    backend,
    declaration: (path) => present(byDefinition.get(path), "every path was declared"),
  };
}

function mountPaths(category: MountCategory): (services: CoreServices) => readonly SystemPath[] {
  return (services) => [mountPath, mountsPath, mountTunePath].map((make) => make(services, category));
}
