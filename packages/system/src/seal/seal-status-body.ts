/** The response body of `sys/seal-status` and `sys/unseal`, in Vault's order of keys. */

import type { CoreServices } from "@strongroom/core/endpoint";
import type { SealGate, SealStatus } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import type { CeremonyView } from "@strongroom/seal";
import { API_VERSION } from "../common/api-version.ts";

export async function sealStatusBody(
  status: SealStatus,
  { seal, cluster, ...program }: CoreServices["dependencies"],
): Promise<JsonMembers> {
  const identity =
    status.sealed || status.clusterId === undefined
      ? {}
      : { cluster_name: status.clusterName ?? "", cluster_id: status.clusterId };
  return {
    type: status.type,
    initialized: status.initialized,
    sealed: status.sealed,
    t: status.t,
    n: status.n,
    progress: status.progress,
    nonce: status.nonce,
    version: API_VERSION,
    strongroom_version: program.version,
    ...(program.commit === undefined ? {} : { strongroom_commit: program.commit }),
    build_date: program.buildDate,
    migration: status.migration === true || (await seal.isKeyChanging?.()) === true,
    ...identity,
    recovery_seal: status.recoverySeal,
    ...(status.recoverySeal ? { recovery_seal_type: "shamir" } : {}),
    storage_type: "raft",
    removed_from_cluster: (await cluster.status()).contact === "removed",
    ...(status.migrationProblem ? { migration_problem: status.migrationProblem } : {}),
    ...(status.problem === undefined ? {} : { unseal_problem: status.problem }),
  };
}

/** The unseal in progress. Undefined if no share was given, or if the leader does not answer. */
export async function runningUnseal(
  { operations }: SealGate,
  { progress }: SealStatus,
): Promise<CeremonyView | undefined> {
  if (progress === 0) return undefined;
  return operations.look({ kind: "unseal" }).catch(() => undefined);
}
