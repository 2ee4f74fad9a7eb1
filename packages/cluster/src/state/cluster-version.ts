/**
 * The formats that all members of a cluster support, as a number in a replicated row. During a rolling upgrade old and
 * new software run side by side: a node reads every format that it knows, and writes none that is newer than the
 * cluster's version. A command raises the number once every member reports that it supports the new one; it never
 * falls. `docs/formats/snapshot.md` has every byte.
 *
 * | version | since then |
 * |---|---|
 * | 1 | the first version |
 * | 2 | checkpoints are signed |
 * | 3 | names of policies may have any printable character |
 * | 4 | the mount table has parts |
 * | 5 | key services can unseal the cluster |
 * | 6 | entities, groups, namespaces and quotas decide about requests; changes enter a feed |
 * | 7 | scheduled work has an index; writes guard only the settings that they depend on |
 * | 8 | secrets rotate, and backups run, on a schedule; a restored cluster can hold such work |
 * | 9 | links and webhooks have owners; batch tokens can be ended; jobs record their interrupted runs |
 */
import { equalBytes } from "@strongroom/runtime";
import { CLUSTER_VERSION_KEY, type Command, decodeClusterVersion } from "@strongroom/storage";
import { ReplicaFatalError } from "./errors.ts";

export { CLUSTER_VERSION_KEY, decodeClusterVersion, encodeClusterVersion } from "@strongroom/storage";

/** The newest version that this software supports. */
export const SUPPORTED_VERSION = 9;

/** The cluster version that each feature needs. */
export const VERSION_OF = { checkpoints: 2, autoSeal: 5, nonVoters: 8 } as const;

/** The cluster's version is newer than this software supports. */
export class NewerClusterError extends ReplicaFatalError {}

/** Throws `NewerClusterError` if this node does not support a cluster of `version`. */
export function requireSupported(version: number, supported: number): void {
  if (version <= supported) return;
  const what = version === Number.POSITIVE_INFINITY ? "unknown" : String(version);
  throw new NewerClusterError(
    `The cluster's version is ${what}; this server supports ${supported} and cannot read the other nodes' writes. Start a newer server on this data directory; nothing was lost.`,
  );
}

/**
 * The reason to reject a command that changes the version, or undefined: it can only rise. All replicas decide alike.
 */
export function refuseVersion(command: Command, current: number): string | undefined {
  for (const mutation of command.mutations) {
    if (!equalBytes(mutation.key, CLUSTER_VERSION_KEY)) continue;
    if (mutation.kind === "delete") return "the cluster's version is not taken away";
    if (decodeClusterVersion(mutation.value) <= current) return "the cluster's version does not fall";
  }
  return undefined;
}
