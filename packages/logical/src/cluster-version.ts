/** What members of an earlier release would misread or ignore waits until all members know it. */
import { refused } from "./errors.ts";
import type { RequestContext } from "./request.ts";

type Versioned = Pick<RequestContext, "clusterVersion">;

export function hasClusterVersion({ clusterVersion }: Versioned, version: number): boolean {
  return clusterVersion === undefined || clusterVersion() >= version;
}

/** Throws `LogicalError` before that version. `what` names the feature in the message. */
export function requireClusterVersion(context: Versioned, version: number, what: string): void {
  if (!hasClusterVersion(context, version))
    throw refused(`${what} needs cluster version ${version}: upgrade all members first`);
}
