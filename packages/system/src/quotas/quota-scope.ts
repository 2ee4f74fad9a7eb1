/** Shared by both types of quota: the fields that say which requests a quota covers. */

import { ROOT_NAMESPACE } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { findMount } from "@strongroom/core/mounts";
import type { QuotaScope } from "@strongroom/core/quotas";
import { type Fields, refused } from "@strongroom/logical";
import { ownMember } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

export const SCOPE_FIELDS = {
  name: { type: "string", description: "The quota's name.", default: "" },
  path: {
    type: "string",
    meaning: "folder",
    description: "A namespace, a mount, or a path with an optional * at its end (default: all).",
  },
  role: {
    type: "string",
    meaning: "lower-case",
    meaningVaries: true,
    description: "Limit only logins with this role of the auth method at path.",
  },
  inheritable: { type: "bool", description: "Cover the namespace's descendants too (default: only without a path)." },
  type: {
    type: "string",
    // It is not stored.
    secret: false,
    description: "This parameter is ignored.",
  },
} as const;

/** The scope of the quota that a request writes. `quotas`: those of its type, by name. Throws `LogicalError`. */
export function scopeIn(
  services: Pick<CoreServices, "mounts" | "namespaces">,
  tx: Transaction,
  fields: Fields<typeof SCOPE_FIELDS>,
  quotas: Readonly<Record<string, QuotaScope>>,
): QuotaScope {
  const before = ownMember(quotas, fields.get("name"));
  const role = fields.get("role") ?? before?.role ?? "";
  const { path, kind } = placeOf(services, tx, { path: fields.get("path") ?? before?.path ?? "", role });
  requireAlone(quotas, { path, role }, before);
  return { path, kind, role, inheritable: fields.get("inheritable") ?? before?.inheritable ?? kind === "global" };
}

/** Checks the scope of a quota that returns from the trash. Throws `LogicalError`. */
export function requireScope(
  services: Pick<CoreServices, "mounts" | "namespaces">,
  tx: Transaction,
  scope: QuotaScope,
  quotas: Readonly<Record<string, QuotaScope>>,
): void {
  if (placeOf(services, tx, scope).kind !== scope.kind)
    throw refused(`${scope.path} is no longer the ${scope.kind} that the quota has covered`);
  requireAlone(quotas, scope, undefined);
}

function requireAlone(
  quotas: Readonly<Record<string, QuotaScope>>,
  { path, role }: Pick<QuotaScope, "path" | "role">,
  before: QuotaScope | undefined,
): void {
  const same = Object.entries(quotas).find(([, each]) => each !== before && each.path === path && each.role === role);
  if (same !== undefined) {
    throw refused(`quota rule with similar properties exists under the name ${JSON.stringify(same[0])}`);
  }
}

/** Throws `LogicalError` if no namespace or mount has the path, or if the mount's logins have no roles. */
function placeOf(
  { namespaces, mounts }: Pick<CoreServices, "mounts" | "namespaces">,
  tx: Transaction,
  given: Pick<QuotaScope, "path" | "role">,
): Pick<QuotaScope, "path" | "kind"> {
  const full = given.path.replace(/^\/+/, "");
  const folder = full === "" || full.endsWith("/") ? full : `${full}/`;
  const { namespace, path } = namespaces.tree(tx, "write").resolve(ROOT_NAMESPACE, folder);
  if (path === "") {
    if (given.role !== "") throw refused("a quota for a role needs the path of its auth method");
    return { path: folder, kind: folder === "" ? "global" : "namespace" };
  }
  const mount = findMount(mounts.all(tx, "write").of(namespace.id), path);
  const at = mount?.entry.path ?? ["sys/", "auth/token/", "identity/"].find((each) => path.startsWith(each));
  if (at === undefined) throw refused(`invalid mount path ${JSON.stringify(full)}`);
  if (given.role !== "" && (path !== at || mount?.backend.roleOfLogin === undefined)) {
    throw refused(`Mount path ${JSON.stringify(at)} does not support use with role-based quotas`);
  }
  return path === at ? { path: folder, kind: "mount" } : { path: full, kind: "path" };
}
