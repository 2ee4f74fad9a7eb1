/** The name of a child namespace in the path of an endpoint. */

import { type Namespace, namespaceOf } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

/** ASCII without wildcards, so that a name is unambiguous in policies, headers and logs. */
const NAME = /^[\w-][\w.-]*$/;
const RESERVED = ["root", "sys", "audit", "auth", "cubbyhole", "identity"];

export const NAME_FIELD = { path: { type: "string", description: "The namespace's name.", default: "" } } as const;

/** Returns the name of a namespace without a trailing slash. Throws `LogicalError` for an invalid or reserved name. */
export function nameOf(given: string): string {
  const name = given.replace(/\/$/, "");
  if (name.includes("/")) throw refused("namespace name cannot contain /");
  if (!NAME.test(name))
    throw refused("a namespace name consists of letters, digits and _ - . and does not begin with a dot");
  if (RESERVED.includes(name.toLowerCase())) {
    throw refused(`the server needs the path "${name}/" itself: give the namespace another name`);
  }
  return name;
}

/** Guards the child if it exists. */
export function childNamed(
  { namespaces }: Pick<CoreServices, "namespaces">,
  tx: Transaction,
  name: string,
): Namespace | undefined {
  const child = namespaces.tree(tx, "read").at(`${namespaceOf(tx).path}${name}/`);
  if (child !== undefined) namespaces.guard(tx, child);
  return child;
}

/** Throws `LogicalError` if a mount of the transaction's namespace lies below the name. Guarded. */
export function requireFreeOfMounts({ mounts }: Pick<CoreServices, "mounts">, tx: Transaction, name: string): void {
  const mount = mounts.table(tx, "write").state.mounts.find((entry) => entry.path.startsWith(`${name}/`));
  if (mount !== undefined) throw refused(`new namespace conflicts with existing mount: ${mount.path}`);
}
