/** Finds a client that lies in the trash: by itself, with its auth method, or with its namespace. */
import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import type { Alias, Entity, ReportedName } from "@strongroom/core/identity";
import { isAuthMount, type Mount, TOKEN_MOUNT } from "@strongroom/core/mounts";
import { flatMapPaced, refused } from "@strongroom/logical";
import type { Client } from "../access/client.ts";
import { type AuthMounts, authMountsOf, displayPrefixOf, loginNamesOf } from "../access/login-names.ts";
import { ambiguous, entityClient, isEntityId, named, roleClient, tokenRoleClient } from "../access/resolve-client.ts";
import type { Review } from "../access/review.ts";
import { type TrashedEntity, trashedEntities } from "../identity/trashed-identities.ts";

const USERS = "users/";

/** An entity that a restore would bring back into use. It has no entry if only its auth method lies in the trash. */
export type DormantEntity = Pick<TrashedEntity, "entity"> & Partial<TrashedEntity>;

/** For a name that no present client has. Throws `LogicalError` if it stands for several, or leads behind a seal. */
export async function trashedClient(review: Review, within: Namespace, given: string): Promise<Client | undefined> {
  const { services, tx } = review;
  const all = await services.trashedPlaces.namespaces(tx, within);
  const path = within.path + given;
  const enclosing = all.filter((each) => path.startsWith(each.path));
  const depth = Math.max(...enclosing.map((each) => each.path.length));
  const [homes, name] = [enclosing.filter((each) => each.path.length === depth), path.slice(depth)];
  const found: Client[] = [];
  for (const home of all.filter((each) => !isBehindSeal(each))) {
    await review.pacer.step();
    if (isEntityId(name)) found.push(...(await entitiesWithId(review, home, name)));
    else if (homes.includes(home)) found.push(...(await clientsNamed(review, home, name)));
  }
  const [first, ...others] = found;
  if (first === undefined && homes.some((home) => home.isTrashed && isBehindSeal(home)))
    throw refused("the client's namespace lies in the trash, and is sealed: restore and unseal it, or purge it");
  if (others.some((other) => other.name !== first?.name)) throw ambiguous(review, within, given, found);
  return first;
}

/**
 * Returns the other entities that have one of the client's logins, at the same path and under the same name. They lie in the
 * trash, or that login's auth method does.
 */
export async function dormantEntities(review: Review, client: Client): Promise<readonly DormantEntity[]> {
  const { services, tx, pacer } = review;
  const { namespace } = client;
  const [mounts, logins] = [allAuthMounts(review, namespace), loginsOf(review, client)];
  const trashed = (await trashedEntities(review, namespace)).filter(({ entity }) =>
    entity.aliases.some((alias) => logins.includes(loginOf(mounts, alias))),
  );
  const others = await flatMapPaced(pacer, namesInTrashedMethods(review, client), (name) => {
    const entity = inNamespace(tx, namespace, () => services.identities.entities.byAliasName(tx, name));
    return entity === undefined ? [] : { entity };
  });
  return [...trashed, ...others].filter(({ entity }) => entity.id !== client.name);
}

/** Returns the names that the client's logins have in the auth methods of their paths that lie in the trash. */
export function namesInTrashedMethods(review: Review, client: Client): readonly ReportedName[] {
  const logins = loginsOf(review, client);
  return [...trashedAuthMounts(review, client.namespace).values()].flatMap(({ entry: { path, accessor } }) =>
    logins
      .filter((login) => login.startsWith(path + USERS))
      .map((login) => ({ mountAccessor: accessor, name: login.slice((path + USERS).length), aliasCase: "ignored" })),
  );
}

function loginsOf(review: Review, client: Client): readonly string[] {
  const mounts = allAuthMounts(review, client.namespace);
  return client.kind === "entity" ? client.entity.aliases.map((alias) => loginOf(mounts, alias)) : [client.name];
}

/** Has the form of a user's path, whichever kind of auth method it is. */
function loginOf(mounts: AuthMounts, { mountAccessor, name }: Alias): string {
  return `${mounts.get(mountAccessor)?.entry.path ?? mountAccessor}${USERS}${name.toLowerCase()}`;
}

/** Returns the enabled auth methods of a namespace, and those in the trash. */
export function allAuthMounts(review: Review, home: Namespace): AuthMounts {
  return new Map([...trashedAuthMounts(review, home), ...authMountsOf(review, home)]);
}

function trashedAuthMounts({ services, tx }: Review, home: Namespace): AuthMounts {
  const mounts = services.trashedPlaces.mounts(tx, home).filter(({ entry }) => isAuthMount(entry));
  return new Map(mounts.map((mount) => [mount.entry.accessor, mount]));
}

async function entitiesWithId(review: Review, home: Namespace, id: string): Promise<Client[]> {
  const { services, tx } = review;
  const present = inNamespace(tx, home, () => services.identities.entities.surviving(tx, id));
  const trashed = (await trashedEntities(review, home)).map(({ entity }) => entity);
  const all = present ? [present] : trashed.filter((entity) => entity.id === id || entity.mergedIds.includes(id));
  return all.map((entity) => entityClient(home, entity));
}

/** Returns the entities that have the name, or else the roles and users. Of the entities of one login, it returns one. */
async function clientsNamed(review: Review, home: Namespace, name: string): Promise<Client[]> {
  const mounts = allAuthMounts(review, home);
  const found = [
    ...(await named(review, home, name, trashedAuthMounts(review, home))),
    ...(await trashedEntities(review, home))
      .filter(({ entity }) => namesOf(mounts, entity).includes(name.toLowerCase()))
      .map(({ entity }) => entityClient(home, entity)),
    ...(await deletedRoles(review, home, name)),
  ];
  const [person, ...others] = found.filter(({ kind }) => kind === "entity");
  // The path of a role is also a name of the entity that its logins share.
  const isRole = found.some((each) => each.kind === "role" && each.path === name && !name.includes(`/${USERS}`));
  if (person === undefined || isRole) return found.filter(({ kind }) => kind === "role");
  const same = new Set((await dormantEntities(review, person)).map(({ entity }) => entity.id));
  return [person, ...others.filter((other) => !same.has(other.name))];
}

/** Returns the names of an entity, in lower case. */
function namesOf(mounts: AuthMounts, entity: Entity): readonly string[] {
  const logins = entity.aliases.flatMap(({ mountAccessor, name }) => {
    const mount = mounts.get(mountAccessor);
    return mount === undefined || mount.backend.aliasShownAs ? [] : [name, mount.entry.path + USERS + name];
  });
  return [entity.name, ...logins, ...loginNamesOf(mounts, entity)].map((each) => each.toLowerCase());
}

async function deletedRoles(review: Review, home: Namespace, name: string): Promise<Client[]> {
  const { services, tx, nowMs } = review;
  const found: Client[] = [];
  for await (const place of services.trashedPlaces.list(tx, [home], (each) => each.loginRole !== undefined)) {
    const { mount, entry } = place;
    const [path] = entry?.paths ?? [];
    if (path === undefined || !namesOfRole(mount, path).includes(name)) continue;
    const role = await services.trashedPlaces.open(tx, place, "entry", ({ storage }) =>
      mount.backend.loginRole?.(storage, path),
    );
    if (role !== undefined && !role.isMapping) found.push(roleClient(review, home, mount, role));
  }
  const place = { mountUuid: TOKEN_MOUNT.uuid, path: name.slice(TOKEN_MOUNT.path.length) };
  if (
    name.startsWith(`${TOKEN_MOUNT.path}roles/`) &&
    inNamespace(tx, home, () => services.trash.at(tx, place, nowMs)).length > 0
  )
    found.push(tokenRoleClient(home, name));
  return found;
}

function namesOfRole(mount: Mount, path: string): readonly string[] {
  const name = path.slice(path.lastIndexOf("/") + 1);
  return [mount.entry.path + path, name, ...(path.startsWith(USERS) ? [`${displayPrefixOf(mount)}-${name}`] : [])];
}
