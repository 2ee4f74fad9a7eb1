/** Tokens that a request names by their id. It may name those of its namespace and of the namespaces below. */

import { isWithin, type Namespace, namespaceOf } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { PermissionDeniedError } from "@strongroom/core/request";
import type { TokenEntry } from "@strongroom/core/token";
import type { Transaction } from "@strongroom/storage";

/** The base of a field that holds a token. */
export const TOKEN_TEXT = { type: "string", secret: true, size: "medium" } as const;

/** The namespace of such a token. Throws `PermissionDeniedError` for any other token. */
export function namespaceOfNamed(
  { namespaces }: Pick<CoreServices, "namespaces">,
  tx: Transaction,
  entry: TokenEntry,
): Namespace {
  const home = namespaces.tree(tx, "read").ownerOf(entry);
  if (home === undefined || home.closing || !isWithin(home, namespaceOf(tx)))
    throw new PermissionDeniedError("bad token");
  namespaces.guard(tx, home);
  return home;
}
