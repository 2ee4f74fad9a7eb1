/** Finds the holder that a name stands for, and what has become of a stored one. */

import { namespaceOf } from "@strongroom/core/common";
import { idsOf } from "@strongroom/core/identity";
import { pathOfFolder, type SharedFolder } from "@strongroom/core/shares";
import { canonicalPolicyName, refused } from "@strongroom/logical";
import { ROOT_POLICY, type ShareHolder } from "@strongroom/policy";
import { authMountsOf, displayPrefixOf, personOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";

export interface Scope {
  readonly services: Pick<Review["services"], "identities" | "mounts" | "policies" | "shares">;
  readonly tx: Review["tx"];
}

export interface CurrentHolder extends ShareHolder {
  readonly state: "enabled" | "disabled" | "deleted";
  /** The user's name in a login such as `userpass-ann`, unless another person has it too. */
  readonly label?: string | undefined;
  /** Names it in the path of a share, also at the destination of an import. */
  readonly key: string;
  /** The IDs under which its shares are stored. */
  readonly ids: readonly string[];
}

/** Begins the name of an application's policy. */
export const APPLICATION_PREFIX = "share/";

const KIND = /^(person|entity|group|policy):(.+)$/s;
const APPLICATION = /^application:([a-z0-9-]{1,64})$/i;
const APPLICATION_POLICY = /^share\/([a-z0-9-]{1,64})-(?:viewer|proposer|editor)-[0-9a-z]{1,32}$/;
const ID = /^\w[\w.-]{0,63}$/;
const GENERATED_GROUP = /^group_[0-9a-f]{8}/;

/** Returns the name of the application that a policy stands for. */
export function applicationOf(policy: string): string | undefined {
  return APPLICATION_POLICY.exec(policy)?.[1];
}

/** Follows merges and new names. */
export function currentHolder(scope: Scope, holder: ShareHolder): CurrentHolder {
  const { tx } = scope;
  const { identities, policies } = scope.services;
  const { kind, id } = holder;
  const entity = kind === "entity" ? identities.entities.surviving(tx, id) : undefined;
  if (entity !== undefined) {
    const name = personOf(authMountsOf(scope, namespaceOf(tx)), entity);
    const state = entity.disabled ? "disabled" : "enabled";
    const user = name === entity.name ? undefined : entity.aliases.find((each) => name.endsWith(`-${each.name}`))?.name;
    const owners = user === undefined ? [] : entitiesNamed(scope, user, true).filter((each) => each !== user);
    const label = [...new Set(owners)].join() === entity.id ? user : undefined;
    return { kind, id: entity.id, name, label, state, key: `entity:${entity.name}`, ids: idsOf(entity) };
  }
  const group = kind === "group" ? identities.groups.get(tx, id) : undefined;
  const name = (group && GENERATED_GROUP.test(group.name) && group.alias?.name) || (group?.name ?? holder.name);
  const exists = group !== undefined || (kind === "policy" && id !== ROOT_POLICY && policies.exists(tx, id));
  return { kind, id, name, state: exists ? "enabled" : "deleted", key: `${kind}:${group?.name ?? id}`, ids: [id] };
}

/**
 * Takes an ID, or the name of an entity, a login, a user or a group, with an optional kind before it. A deleted holder is found
 * by its kind and ID while it has shares. Throws `LogicalError` if the name has several meanings.
 */
export function findHolder(scope: Scope, given: string): CurrentHolder | undefined {
  const found = holdersNamed(scope, given);
  if (found.length < 2) return found[0];
  throw refused(`${JSON.stringify(given)} has several meanings: give one of ${found.map(({ key }) => key).join(", ")}`);
}

/**
 * Works like `findHolder`, and also takes `application:NAME` for the policy of an application that has a share. Of several,
 * it takes the one that has `place`. One without an end goes before those that will expire.
 */
export async function searchHolder(
  scope: Scope,
  given: string,
  place: SharedFolder | undefined,
): Promise<CurrentHolder | undefined> {
  const { services, tx } = scope;
  const name = APPLICATION.exec(given)?.[1]?.toLowerCase();
  if (name === undefined) return findHolder(scope, given);
  const prefix = `${APPLICATION_PREFIX}${name}-`;
  const folders = new Map<string, readonly string[]>();
  for (const id of await services.policies.namesBelow(tx, prefix)) {
    await tx.pacer.step();
    if (applicationOf(id) !== name || !services.policies.exists(tx, id)) continue;
    const paths = services.shares.of(tx, { kind: "policy", id }).flatMap(({ mountUuid, folder }) => {
      const mount = services.mounts.all(tx, "read").enabled(mountUuid);
      return mount === undefined ? [] : pathOfFolder({ mount, folder });
    });
    if (paths.length > 0) folders.set(id, paths);
  }
  const lastingAmong = (ids: readonly string[]): readonly string[] => {
    const lasting = ids.filter((id) => services.policies.lifeOf(tx, id)?.expiresMs === undefined);
    return lasting.length > 0 ? lasting : ids;
  };
  const here = [...folders].flatMap(([id, paths]) => (place && paths.includes(pathOfFolder(place)) ? id : []));
  const [id, ...others] = here.length > 0 ? lastingAmong(here).slice(0, 1) : lastingAmong([...folders.keys()]);
  if (others.length === 0) return id === undefined ? undefined : findHolder(scope, `policy:${id}`);
  // The folders are not named, because the client may have no right to them.
  throw refused(
    `several applications are named ${JSON.stringify(name)}: give one of ${[id, ...others].map((each) => `policy:${each}`).join(", ")}`,
  );
}

/** Returns all meanings of a name. */
export function holdersNamed(scope: Scope, given: string): readonly CurrentHolder[] {
  const [, kind, name = given] = KIND.exec(given) ?? [];
  const candidates: readonly Omit<ShareHolder, "name">[] = [
    ...(kind === "policy" ? [{ kind, id: canonicalPolicyName(name) } as const] : []),
    ...(kind === "group" || kind === "policy" ? [] : entitiesNamed(scope, name, kind !== "entity")).map(
      (id) => ({ kind: "entity", id }) as const,
    ),
    ...((kind ?? "group") === "group" ? groupsNamed(scope, name) : []).map((id) => ({ kind: "group", id }) as const),
  ];
  const all = candidates.map((each) => currentHolder(scope, { ...each, name: each.id }));
  const known = all.filter((each) => each.state !== "deleted" || scope.services.shares.of(scope.tx, each).length > 0);
  // An ID wins over a name that imitates it.
  const byId = known.find(({ ids }) => ids.includes(name));
  const found = [...new Map(known.map((each) => [each.key, each])).values()];
  return byId === undefined ? found : [byId];
}

function entitiesNamed(scope: Scope, name: string, withLogins: boolean): readonly string[] {
  const { tx } = scope;
  const { entities } = scope.services.identities;
  const logins = [...(withLogins ? authMountsOf(scope, namespaceOf(tx)) : [])].flatMap(([mountAccessor, mount]) => {
    // Such an alias is a credential, which no client may guess at.
    if (mount.backend.aliasShownAs !== undefined) return [];
    const prefix = `${displayPrefixOf(mount)}-`.toLowerCase();
    const names = name.toLowerCase().startsWith(prefix) ? [name, name.slice(prefix.length)] : [name];
    return names.flatMap(
      (each) => entities.aliasNames.match(tx, { mountAccessor, name: each, aliasCase: "ignored" }).ownerIds,
    );
  });
  return [ID.exec(name)?.[0], entities.byName(tx, name)?.id, ...logins].filter((id) => id !== undefined);
}

function groupsNamed(scope: Scope, name: string): readonly string[] {
  const { tx } = scope;
  const { groups } = scope.services.identities;
  const named = groups.byName(tx, name);
  const external = [...(named ? [] : authMountsOf(scope, namespaceOf(tx)).keys())].flatMap(
    (mountAccessor) => groups.aliasNames.match(tx, { mountAccessor, name, aliasCase: "ignored" }).ownerIds,
  );
  return [ID.exec(name)?.[0], named?.id, ...external].filter((id) => id !== undefined);
}
