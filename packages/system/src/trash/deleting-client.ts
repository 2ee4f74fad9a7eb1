/** Selects the deletions of a client, by the same names as a search of the audit trail. */
import { isNamed } from "@strongroom/audit";
import { enclosingOwner, isWithin, type Namespace } from "@strongroom/core/common";
import type { SystemContext } from "@strongroom/core/endpoint";
import type { Deleter } from "@strongroom/core/trash";
import { creatorEntities, invalidField, LogicalError } from "@strongroom/logical";
import { auditIdOf } from "../access/client.ts";
import { resolveClient } from "../access/resolve-client.ts";
import { type ReviewServices, reviewOf } from "../access/review.ts";

const UNCLEAR = '"by" must name one client, and no token itself: give an ID, an accessor or the path of a role';

/** `name` is that of the client in the namespace `levelsUp` above the request's. Throws `LogicalError`. */
export async function deleterTest(
  services: ReviewServices,
  context: SystemContext,
  { name, levelsUp }: { readonly name: string; readonly levelsUp: number },
): Promise<(by: Deleter) => boolean> {
  if (name === "") return () => true;
  const within = namespaceAbove(context, levelsUp);
  const { names } = await resolveClient(reviewOf(services, context), within, name).catch((error: unknown) => {
    // Any token may list the trash, and the message names the candidates.
    throw error instanceof LogicalError && error.code === "invalid_request" ? invalidField(UNCLEAR) : error;
  });
  return ({ accessor, entityId, displayName, role = "", creator }) => {
    const accessors = [accessor, ...(creator?.accessors ?? [])];
    return isNamed(names, {
      tokens: names.tokens.length === 0 ? [] : [...accessors, ...accessors.map((each) => auditIdOf(services, each))],
      entityIds: [entityId, ...creatorEntities(creator)],
      roles: [role, ...(creator?.roles ?? [])],
      displayNames: [displayName, creator?.displayName ?? ""],
      roleName: "",
      namespaceId: context.namespace.id,
    });
  };
}

/** A token learns nothing about the names above its own namespace. */
function namespaceAbove({ namespace, token }: SystemContext, levels: number): Namespace {
  let above: Namespace | undefined = levels < 0 ? undefined : namespace;
  for (let level = 0; level < levels && above !== undefined; level++) above = above.parent;
  if (above !== undefined && isWithin(above, enclosingOwner(namespace, token) ?? namespace)) return above;
  throw invalidField("by_levels_up must lead to the namespace of the token, or to one below it");
}
