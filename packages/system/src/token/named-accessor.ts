/**
 * Lets `lookup-accessor` and `revoke-accessor` take the name that the audit trail has for a token. The trail hides accessors
 * so that its readers cannot revoke tokens, so this needs the right to list all accessors.
 */
import { tokenIdOf } from "@strongroom/audit";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { PermissionDeniedError } from "@strongroom/core/request";
import { invalid } from "@strongroom/logical";
import { resolveClient } from "../access/resolve-client.ts";
import { type ReviewServices, reviewOf } from "../access/review.ts";

const LIST_ACCESSORS = { path: "auth/token/accessors/", operation: "list", sudo: true } as const;
const ACCESSOR = /^[0-9A-Za-z]{24}(?:\.[0-9A-Za-z]{5,6})?$/;

interface Prepared {
  readonly accessor: string;
}

/** The preparation for `tokenOfName`. Throws `LogicalError` for the name of a client that is not one token. */
export async function prepareName(services: ReviewServices, context: SystemContext, name: string): Promise<Prepared> {
  if (!mayListAccessors(services, context)) return { accessor: name };
  const client = await resolveClient(reviewOf(services, context), context.namespace, name);
  if (client.kind === "unknown") return { accessor: name };
  if (client.kind !== "token")
    throw invalid(`${JSON.stringify(name)} names the ${client.kind} ${client.name}, and not one token`);
  const place = client.namespace.path.slice(context.namespace.path.length);
  if (place !== "") throw invalid(`the token belongs to the namespace ${place}: send the request there`);
  return { accessor: client.entry.accessor };
}

/** Returns the hash of the named token, or undefined; "unprepared" before `prepareName`. Throws `PermissionDeniedError`. */
export function tokenOfName(
  services: Pick<CoreServices, "policies" | "tokens">,
  context: SystemContext,
  name: string,
  mode: "read" | "write",
): Uint8Array | "unprepared" | undefined {
  if (name === "") throw invalid("missing accessor");
  const prepared = context.prepared as Prepared | undefined;
  const hash = services.tokens.store.byAccessor(context.transaction, prepared?.accessor ?? name, mode);
  if (hash !== undefined || ACCESSOR.test(name)) return hash;
  if (mayListAccessors(services, context)) {
    if (prepared === undefined) return "unprepared";
  } else if (tokenIdOf(name) !== undefined) {
    throw new PermissionDeniedError(
      "permission denied: a token's name from the audit trail needs list and sudo on auth/token/accessors",
    );
  }
  return undefined;
}

function mayListAccessors(
  { policies }: Pick<CoreServices, "policies">,
  { transaction, bearer }: SystemContext,
): boolean {
  return (
    policies.aclWith(transaction, bearer.entry, bearer.identity, "read").check(LIST_ACCESSORS).outcome === "allowed"
  );
}
