/** The operator of a simulated cluster: raises its version, and turns read leases on and off. */
import { CLUSTER_VERSION_KEY, SUPPORTED_VERSION } from "@strongroom/cluster";
import { encodeClusterVersion, type Mutation, READ_LEASES_KEY, READ_LEASES_VALUE } from "@strongroom/storage";
import type { ReplicaProcess } from "./replica-process.ts";
import type { ReplicaWorld } from "./replica-world.ts";

export const RAISE_VERSION: Mutation = {
  kind: "put",
  key: CLUSTER_VERSION_KEY,
  term: 0,
  value: encodeClusterVersion(SUPPORTED_VERSION),
};

export function setReadLeases(enabled: boolean): Mutation {
  const key = READ_LEASES_KEY;
  return enabled ? { kind: "put", key, term: 0, value: READ_LEASES_VALUE } : { kind: "delete", key };
}

/** Returns the changes that the operator makes now through a worker of `process`; mostly none. */
export function drawSettings({ choices, swarm }: ReplicaWorld, process: ReplicaProcess): readonly Mutation[] {
  if (swarm.settings === "old version") return [];
  const leases = swarm.settings === "no leases" ? [] : [setReadLeases(true)];
  if (process.state.clusterVersion < SUPPORTED_VERSION) return choices.chance(30) ? [RAISE_VERSION, ...leases] : [];
  if (process.table.getSync(READ_LEASES_KEY) === undefined) return choices.chance(10) ? leases : [];
  return swarm.settings === "leases on and off" && choices.chance(1) ? [setReadLeases(false)] : [];
}
