/** The name of an alias as the logins of its auth method report it. */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { ReportedName } from "@strongroom/core/identity";
import { refused } from "@strongroom/logical";
import { authMountOf } from "./identity-body.ts";

/**
 * Returns a name as the auth method with this accessor reports it. Throws `LogicalError` if there is no such auth
 * method.
 */
export function aliasNameAt(
  { mounts }: Pick<CoreServices, "mounts">,
  { transaction }: Pick<SystemContext, "transaction">,
  mountAccessor: string,
  name: string,
): ReportedName {
  const table = mounts.table(transaction, "write");
  const entry = authMountOf(table, mountAccessor);
  if (entry === undefined) {
    throw refused(`invalid mount accessor ${JSON.stringify(mountAccessor)}`);
  }
  // Token roles write the aliases of tokens in lower case.
  if (entry.uuid === table.token.entry.uuid) return { mountAccessor, name: name.toLowerCase(), aliasCase: undefined };
  const mount = table.byUuid.get(entry.uuid);
  return {
    mountAccessor,
    name: mount?.backend.aliasNameOf?.(name) ?? name,
    aliasCase: mount?.backend.aliasCase?.(mounts.storage(transaction, mount)),
  };
}

/** Returns the spelling to store beside the reported name. Undefined if both are the same. */
export function keptSpelling(given: string, reported: ReportedName): string | undefined {
  return given === reported.name ? undefined : given;
}
