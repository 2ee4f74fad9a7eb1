/**
 * The formats that all members of a cluster support, as a number in a replicated row. During a rolling upgrade this
 * release and the previous one run side by side: a node reads every format that it knows, and writes none that is newer
 * than the cluster's version. A command raises the number once every member reports that it supports the new one; it never
 * falls. `docs/formats/snapshot.md` has every byte.
 */
import { equalBytes } from "@strongroom/runtime";
import { CLUSTER_VERSION_KEY, type Command, decodeClusterVersion } from "@strongroom/storage";
import { ReplicaFatalError } from "./errors.ts";

export {
  CLUSTER_VERSION_KEY,
  decodeClusterVersion,
  encodeClusterVersion,
  SUPPORTED_VERSION,
} from "@strongroom/storage";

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
