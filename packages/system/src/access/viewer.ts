import type { CoreServices, SystemBackend } from "@strongroom/core/endpoint";
import type { Viewer } from "@strongroom/core/expiring";
import type { TokenEntry } from "@strongroom/core/token";
import type { Transaction } from "@strongroom/storage";
import { policyCheckOf } from "./policy-body.ts";

/** Returns what a token may see, for a list of objects from many mounts. */
export function viewerOf(
  services: Pick<CoreServices, "mounts" | "namespaces" | "policies">,
  systems: readonly SystemBackend[],
  tx: Transaction,
  token: TokenEntry,
): Viewer {
  const check = (path: string) => policyCheckOf(services, systems, tx, { token, path });
  return {
    may(operation, path) {
      const { acl, asked } = check(path);
      const query = { ...asked, operation };
      // A filtered list does not show all of its keys.
      return acl.checkParameters(query, undefined).outcome === "allowed" && acl.listFilters(query).length === 0;
    },
    reaches(path) {
      const { acl, asked } = check(path);
      return acl.reaches(asked.path);
    },
  };
}
