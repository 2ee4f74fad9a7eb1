/** Tells the tokens of a rehearsal from those of administrators. */
import { ROOT_POLICY } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { inNamespace } from "../common/namespace.ts";
import { isRehearsed, type Rehearsal } from "../common/rehearsal-row.ts";
import type { TokenEntry } from "../token/token-entry.ts";
import type { ImportServices } from "./imported-kind.ts";

export interface RehearsalScope {
  readonly services: Pick<ImportServices, "namespaces" | "tokens">;
  readonly tx: Transaction;
  readonly rehearsal: Rehearsal;
}

/** Returns the accessor of a token, or the ID of its record if it is a batch token. */
export function nameOfToken({ accessor, record }: TokenEntry): string {
  return accessor || (record?.id ?? "");
}

/** A child that names its own policies is an application's token, although it has the administrator's entity. */
export function isAdministrator(scope: RehearsalScope, token: TokenEntry): boolean {
  const { administrators, importer } = scope.rehearsal;
  if (nameOfToken(token) === importer) return true;
  if (token.policies.includes(ROOT_POLICY)) return !comesFromSource(scope, token);
  return administrators.includes(token.entityId) && token.noIdentityPolicies !== true;
}

/** True for a token that the move has brought, or that was issued in its rehearsal. */
export function takesPart(scope: RehearsalScope, token: TokenEntry): boolean {
  const { services, tx, rehearsal } = scope;
  const home = services.namespaces.tree(tx, "read").ownerOf(token);
  if (home === undefined || !isRehearsed(rehearsal, home) || isAdministrator(scope, token)) return false;
  if (token.move !== undefined) return token.move === rehearsal.move;
  return token.type !== "service" || token.creationTimeMs > rehearsal.sinceMs;
}

/** True if the move has brought the token or one of its creators. */
function comesFromSource({ services, tx, rehearsal }: RehearsalScope, token: TokenEntry): boolean {
  const { store } = services.tokens;
  const home = services.namespaces.tree(tx, "read").ownerOf(token);
  const isMoved = (accessor: string): boolean => {
    const hash = home && inNamespace(tx, home, () => store.byAccessor(tx, accessor, "read"));
    return hash !== undefined && store.lookup(tx, hash, "read")?.move === rehearsal.move;
  };
  return token.move === rehearsal.move || (token.origin?.creator?.accessors.some(isMoved) ?? false);
}
