/** The check of a route that takes what another server has issued, such as a token or a lease. */
import { refused } from "@strongroom/logical";
import { importHere } from "../common/import-row.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import type { Attempt } from "./request-state.ts";

/** Throws `PermissionDeniedError` for a token of a tenant, and `LogicalError` unless the move is in the route's state. */
export function requireImport({ services, tx, target, bearer }: Attempt): void {
  const needed = target?.match?.route.move;
  if (needed === undefined) return;
  if (bearer === undefined || bearer.entry.namespaceId !== undefined) {
    throw new PermissionDeniedError("permission denied: this path needs a token of the root namespace");
  }
  const state = importHere(services.namespaceKeys, tx)?.state;
  if (state === needed) return;
  throw refused(
    needed === "open"
      ? `this path works only during \`strongroom import -complete\`, and ${state ? "the move was cut over" : "no move is open"}`
      : "this path works only after `strongroom cut-over`",
  );
}
