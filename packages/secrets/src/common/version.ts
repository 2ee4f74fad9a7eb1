/** Rows that members of an earlier release do not know wait for the cluster version. */
import type { RequestContext } from "@strongroom/logical";

/** Whether all members know retired settings, the owners of passwords and the uids of leased objects. */
export function hasVersion7({ clusterVersion }: Pick<RequestContext, "clusterVersion">): boolean {
  return clusterVersion === undefined || clusterVersion() >= 7;
}

/** Whether all members know static roles with two users, and the rotations of key-value secrets. */
export function hasVersion8({ clusterVersion }: Pick<RequestContext, "clusterVersion">): boolean {
  return clusterVersion === undefined || clusterVersion() >= 8;
}

/**
 * Whether all members know the checks before a rotation, the guard of a webhook's key, the maximum age of secrets, and the
 * lost versions of transit keys.
 */
export function hasVersion9({ clusterVersion }: Pick<RequestContext, "clusterVersion">): boolean {
  return clusterVersion === undefined || clusterVersion() >= 9;
}

/** Whether all members know the rows that are new in cluster version 10. */
export function hasVersion10({ clusterVersion }: Pick<RequestContext, "clusterVersion">): boolean {
  return clusterVersion === undefined || clusterVersion() >= 10;
}
