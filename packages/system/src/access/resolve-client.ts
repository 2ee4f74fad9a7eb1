/**
 * Resolves any name that a tool prints for a client: an accessor, its HMAC or the token's id in the audit trail, the id or
 * name of an entity, a login name, a display name, and the path or name of a role.
 */
import { type ClientNames, literalNames, NO_NAMES } from "@strongroom/audit";
import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import type { Entity } from "@strongroom/core/identity";
import type { Mount } from "@strongroom/core/mounts";
import { invalid, type LogicalError, type LoginRole } from "@strongroom/logical";
import { auditIdOf, type Client } from "./client.ts";
import { tokensNamed } from "./find-token.ts";
import { type AuthMounts, authMountsOf, displayPrefixOf, loginNamesOf, ownFormerPaths } from "./login-names.ts";
import type { Review } from "./review.ts";

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const TOKEN_ROLES = "auth/token/roles/";
const USERS = "users/";
const CANDIDATES_NAMED = 10;

/**
 * Finds the client in `within` or below it. An id needs no namespace; any other name begins with the path of its own.
 * Throws `LogicalError` for an empty name, and for one of several clients.
 */
export async function resolveClient(review: Review, within: Namespace, given: string): Promise<Client> {
  if (given === "") throw invalid("the name of a client must be supplied");
  // Errors and warnings quote the name, and the audit trail has them in clear.
  if (/^(?:hv[sb]\.|s\.[0-9A-Za-z]{24})/.test(given))
    throw invalid("a token is a secret: name it by its accessor, or by its id in the audit trail");
  const { namespace, path: name } = review.services.namespaces.tree(review.tx, "read").resolve(within, given);
  // An id wins over a name, so that no client can make it ambiguous by choosing it as a name.
  const byId = [...(await tokensNamed(review, namespace, name)), ...(await entityWithId(review, namespace, name))];
  const found =
    byId.length > 0 || isBehindSeal(namespace)
      ? byId
      : await named(review, namespace, name, authMountsOf(review, namespace));
  if (found.length > 1) throw ambiguous(review, within, given, found);
  if (found[0] !== undefined) return found[0];
  if (name.startsWith("auth/")) return formerRole(review, namespace, name);
  const literal = literalNames(name, namespace.path);
  const tokens = [...literal.tokens, auditIdOf(review.services, name)];
  const namespaceId = namespace.id === within.id ? undefined : namespace.id;
  return { kind: "unknown", name, namespace, names: { ...literal, tokens, namespaceId } };
}

export function unknownClient(name: string): LogicalError {
  const advice = "For a client of a child namespace, put its path in front, as in team/userpass-mia";
  return invalid(`no entity, login, role or live token has the name ${JSON.stringify(name)}. ${advice}`);
}

export function isEntityId(name: string): boolean {
  return UUID.test(name);
}

/** Resolves the path of a role that is deleted, or whose auth method has moved. */
async function formerRole(review: Review, namespace: Namespace, name: string): Promise<Client> {
  const mounts = authMountsOf(review, namespace);
  const mount = [...mounts.values()].find(({ entry }) => name.startsWith(entry.path));
  const client = { kind: "unknown", name, namespace } as const;
  if (mount) return { ...client, names: namesOfRole(review, namespace, mount, name.slice(mount.entry.path.length)) };
  for (const moved of mounts.values()) {
    const former = ownFormerPaths(mounts, moved).find((path) => name.startsWith(path));
    if (former) return await resolveClient(review, namespace, moved.entry.path + name.slice(former.length));
  }
  return { ...client, names: { ...NO_NAMES, roles: [namespace.path + name], namespaceId: namespace.id } };
}

/** Records from before cluster version 9 have only the name of a role, or the display name of a user. */
function namesOfRole(review: Review, home: Namespace, mount: Mount, below: string): ClientNames {
  const paths = [mount.entry.path, ...ownFormerPaths(authMountsOf(review, home), mount)];
  const role = { ...NO_NAMES, roles: paths.map((path) => home.path + path + below), namespaceId: home.id };
  const [prefixes, name] = [paths.map((path) => displayPrefixOf(mount, path)), below.slice(below.lastIndexOf("/") + 1)];
  if (below.startsWith(USERS)) return { ...role, displayNames: prefixes.map((prefix) => `${prefix}-${name}`) };
  return mount.backend.users ? role : { ...role, roleNames: prefixes.map((prefix) => ({ name, mount: prefix })) };
}

async function entityWithId(review: Review, within: Namespace, id: string): Promise<Client[]> {
  if (!isEntityId(id)) return [];
  const { services, tx, pacer } = review;
  const { entities } = services.identities;
  for (const home of [within, ...services.namespaces.tree(tx, "read").descendants(within)]) {
    await pacer.step();
    if (isBehindSeal(home)) continue;
    const entity = inNamespace(tx, home, () => entities.get(tx, entities.mergedInto(tx, id) ?? id));
    if (entity !== undefined) return [entityClient(home, entity)];
  }
  return [];
}

/** Returns the clients that have a name in a namespace, or in one of these of its auth methods. */
export async function named(review: Review, home: Namespace, name: string, mounts: AuthMounts): Promise<Client[]> {
  const { services, tx, pacer } = review;
  const byName = inNamespace(tx, home, () => services.identities.entities.byName(tx, name));
  const found = [...(byName ? [entityClient(home, byName)] : []), ...tokenRole(review, home, name)];
  for (const mount of mounts.values()) {
    await pacer.step();
    found.push(...logins(review, home, mount, name), ...(await roles(review, home, mount, name)));
  }
  if (found.length === 0) return usersWithoutEntity(review, home, [...mounts.values()], name);
  // An entity that has the name of its own role, or of its own login, is still one client.
  const keyOf = (client: Client): string => ("entity" in client && client.entity ? client.entity.id : client.name);
  return [...new Map(found.map((client) => [keyOf(client), client])).values()];
}

/** A stored user has no entity before its first login, and after that entity is deleted. It can still log in. */
async function usersWithoutEntity(
  review: Review,
  home: Namespace,
  mounts: readonly Mount[],
  name: string,
): Promise<Client[]> {
  const found: Client[] = [];
  for (const mount of mounts.filter(({ backend }) => backend.users === "stored")) {
    await review.pacer.step();
    for (const start of ["", `${displayPrefixOf(mount)}-`].filter((each) => name.startsWith(each)))
      found.push(...(await roles(review, home, mount, mount.entry.path + USERS + name.slice(start.length))));
  }
  return found;
}

/** `name` is an alias of the mount by itself, in a display name, or in the path of a user. */
function logins(review: Review, home: Namespace, mount: Mount, name: string): Client[] {
  const prefix = `${displayPrefixOf(mount)}-`;
  return ["", prefix, mount.entry.path + USERS].flatMap((start) => {
    const entity = name.startsWith(start) ? ownerOfAlias(review, home, mount, name.slice(start.length)) : undefined;
    // The display name also finds the requests from before the entity was deleted and created again.
    return entity === undefined ? [] : [entityClient(home, entity, [prefix + name.slice(start.length)])];
  });
}

async function roles(review: Review, home: Namespace, mount: Mount, name: string): Promise<Client[]> {
  const { services, tx } = review;
  const { path } = mount.entry;
  const hasUsers = mount.backend.users !== undefined;
  if (!name.startsWith(path) && (hasUsers || name.includes("/"))) return [];
  if (hasUsers && logins(review, home, mount, name).length > 0) return [];
  const matching: LoginRole[] = [];
  for await (const page of inNamespace(tx, home, () => services.mounts.loginRoles(tx, mount)))
    matching.push(...page.filter((role) => path + role.path === name || role.path.endsWith(`/${name}`)));
  return matching.map((role) => roleClient(review, home, mount, role));
}

export function roleClient(review: Review, namespace: Namespace, mount: Mount, role: LoginRole): Client {
  const path = mount.entry.path + role.path;
  const entity = role.alias && ownerOfAlias(review, namespace, mount, role.alias.name);
  const client = { kind: "role", name: path, path, namespace, entity } as const;
  const names = namesOfRole(review, namespace, mount, role.path);
  if (role.path.startsWith(USERS)) return { ...client, names };
  // A token does not record which groups of a directory gave it its policies.
  if (mount.backend.users) return { ...client, names: NO_NAMES };
  const entityIds = entity?.aliases.length === 1 ? [entity.id] : [];
  return { ...client, names: { ...names, entityIds } };
}

function tokenRole({ services, tx }: Review, namespace: Namespace, given: string): Client[] {
  const name = given.startsWith(TOKEN_ROLES) ? given.slice(TOKEN_ROLES.length) : given;
  if (!/^[\w.-]{1,256}$/.test(name) || inNamespace(tx, namespace, () => services.roles.get(tx, name)) === undefined)
    return [];
  return [tokenRoleClient(namespace, TOKEN_ROLES + name)];
}

export function tokenRoleClient(namespace: Namespace, path: string): Client {
  const names = { ...NO_NAMES, roles: [namespace.path + path] };
  return { kind: "role", name: path, path, namespace, entity: undefined, names };
}

function ownerOfAlias({ services, tx }: Review, home: Namespace, mount: Mount, name: string): Entity | undefined {
  return inNamespace(tx, home, () => {
    const aliasCase = mount.backend.aliasCase?.(services.mounts.storage(tx, mount));
    return services.identities.entities.byAliasName(tx, { mountAccessor: mount.entry.accessor, name, aliasCase });
  });
}

export function entityClient(namespace: Namespace, entity: Entity, displayNames: readonly string[] = []): Client {
  const names = { ...NO_NAMES, entityIds: [entity.id, ...entity.mergedIds], displayNames, namespaceId: namespace.id };
  return { kind: "entity", name: entity.id, namespace, names, entity };
}

export function ambiguous(review: Review, within: Namespace, given: string, found: readonly Client[]): LogicalError {
  const described = found.slice(0, CANDIDATES_NAMED).map((client) => {
    const name = `${client.kind} ${client.namespace.path.slice(within.path.length)}${client.name}`;
    if (client.kind !== "entity") return name;
    const mounts = authMountsOf(review, client.namespace);
    return `${name} (${[client.entity.name, ...loginNamesOf(mounts, client.entity)].join(", ")})`;
  });
  return invalid(`the name ${JSON.stringify(given)} is ambiguous; give one of these: ${described.join("; ")}`);
}
