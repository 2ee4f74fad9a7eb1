/** The right to choose the ID of a mount or of an object of the identity store. */
import type { SystemContext } from "@strongroom/core/endpoint";
import { LogicalError } from "@strongroom/logical";

/**
 * Returns `given`. Throws `LogicalError` if it has a value and the token may not choose IDs. Audit records and budgets name
 * a client by its ID alone, so a tenant must not take an ID of another one.
 */
export function chosenId({ bearer, sudo }: SystemContext, given: string | undefined): string | undefined {
  if (!given || (sudo && bearer.entry.namespaceId === undefined)) return given;
  const message = "permission denied: only a token of the root namespace chooses an ID, and it needs sudo on this path";
  throw new LogicalError("permission_denied", message);
}
