/** A client of the cluster under all of its names: an entity, a token or a role. */
import { type ClientNames, isNamed, roleNameOf, tokenIdOf } from "@strongroom/audit";
import { type Namespace, ownedBy, ownerId } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Entity } from "@strongroom/core/identity";
import type { Standing } from "@strongroom/core/standing";
import type { TokenEntry } from "@strongroom/core/token";
import { creatorEntities, type TokenCreators } from "@strongroom/logical";
import type { Review } from "./review.ts";

export type Client = {
  /** A name that resolves to this client again, relative to `namespace`. */
  readonly name: string;
  readonly namespace: Namespace;
  readonly names: ClientNames;
} & (
  | { readonly kind: "entity"; readonly entity: Entity }
  | { readonly kind: "token"; readonly hash: Uint8Array; readonly entry: TokenEntry }
  /** `entity` is set if all logins of the role share one. */
  | { readonly kind: "role"; readonly path: string; readonly entity: Entity | undefined }
  /** Nothing that is stored has the name. Records and the origins of tokens may still have it. */
  | { readonly kind: "unknown" }
);

/** Returns the name of a token in the audit trail. */
export function auditIdOf({ dependencies }: Pick<CoreServices, "dependencies">, accessor: string): string {
  return tokenIdOf(dependencies.audit.hash(accessor)) ?? "";
}

/** True for the client's own tokens, and for all that these have created. */
export function isTokenOf(services: Pick<CoreServices, "dependencies">, client: Client, entry: TokenEntry): boolean {
  const { origin, displayName } = entry;
  if (
    client.kind === "role" &&
    ownerId(entry) === client.namespace.id &&
    client.path === `auth/token/roles/${entry.role}`
  )
    return true;
  const accessors = [entry.accessor, ...(origin?.creator?.accessors ?? [])];
  return isNamed(client.names, {
    tokens:
      client.kind === "unknown" ? [...accessors, ...accessors.map((each) => auditIdOf(services, each))] : accessors,
    entityIds: [entry.entityId, ...creatorEntities(origin?.creator)],
    roles: [origin?.role ?? "", ...(origin?.creator?.roles ?? [])],
    displayNames: [displayName, origin?.creator?.displayName ?? ""],
    roleName: origin === undefined ? roleNameOf(displayName, entry.meta) : "",
    namespaceId: ownerId(entry),
  });
}

/** True if the client is among the creators of something in a namespace. */
export function isCreatorOf(
  services: Pick<CoreServices, "dependencies">,
  client: Client,
  creator: TokenCreators | undefined,
  namespaceId: string,
): boolean {
  if (creator === undefined) return false;
  const { accessors, roles, displayName } = creator;
  return isNamed(client.names, {
    tokens:
      client.names.tokens.length === 0 ? [] : [...accessors, ...accessors.map((each) => auditIdOf(services, each))],
    entityIds: creatorEntities(creator),
    roles,
    displayNames: [displayName],
    roleName: "",
    namespaceId,
  });
}

/** True if the client, or a token that it has created, made the link or the webhook. A link is also a client itself. */
export function isOwnerOf({ services, tx }: Review, client: Client, standing: Standing): boolean {
  const { owner } = standing;
  if (isLink(client, standing)) return true;
  if (owner === undefined) return false;
  const { creator, namespaceId } = owner;
  const home = services.namespaces.tree(tx, "read").ownerOf(ownedBy({ id: namespaceId }));
  const accessors = [...owner.accessors, ...(creator?.accessors ?? [])];
  return isNamed(client.names, {
    tokens: [...accessors, ...accessors.map((each) => auditIdOf(services, each))],
    entityIds: [owner.entityId, ...creatorEntities(creator)],
    roles: [...owner.roles.map((role) => (home?.path ?? "") + role), ...(creator?.roles ?? [])],
    displayNames: [owner.displayName, creator?.displayName ?? ""],
    roleName: "",
    namespaceId,
  });
}

/** True if the client has the name under which the audit trail records the link. */
function isLink(client: Client, { kind, name, namespace }: Standing): boolean {
  const isNamedAlike = kind === "link" && client.name === `link-${name}`;
  return isNamedAlike && client.kind === "unknown" && client.namespace.id === namespace.id;
}
