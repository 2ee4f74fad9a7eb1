/** The cubbyhole of a token: its rows belong to the token and not to the mount. */
import type { BarrierView } from "@strongroom/barrier";
import { invalid } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { Bearer } from "./authenticator.ts";
import { cubbyholeScope } from "./token-keys.ts";

/**
 * Returns the storage of a token's cubbyhole. Throws `LogicalError` for a request without a token, and for a batch
 * token, which has no cubbyhole.
 */
export function cubbyholeOf(tx: Transaction, keys: NamespaceKeys, bearer: Bearer | undefined): BarrierView {
  if (bearer === undefined || bearer.entry.type === "batch") {
    throw invalid('cubbyhole operations are only supported by "service" type tokens');
  }
  return keys.viewFor(tx, cubbyholeScope(bearer.hash), bearer.entry);
}
