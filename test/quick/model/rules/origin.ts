/** Where access comes from: the policies of a token, its creators, and the memberships that it depends on. */

import { type Capability, denies, gates, grants, type Rule } from "./policy.ts";
import { sharedRules } from "./shares.ts";
import type { Bound, Entity, Membership, Standing, State, Token } from "./state.ts";

/** A group whose memberships have an end, and its policy. */
export const ON_CALL = "on-call";
export const DEFAULT = "default";

/** Returns the token, its parent, and so on. */
export function ancestorsOf(token: Token): readonly Token[] {
  return [token, ...(token.parent ? ancestorsOf(token.parent) : [])];
}

/** Returns the token, its creator, and so on. */
export function lineOf(token: Token): readonly Token[] {
  return [token, ...(token.creator ? lineOf(token.creator) : [])];
}

/** Returns the owner of the secret ID that a token comes from, then the owner of that one's, and so on. */
export function sponsorsOf({ sponsor }: Token): readonly Token[] {
  return sponsor ? [sponsor, ...sponsorsOf(sponsor)] : [];
}

/** True if one entity stands behind both tokens: as their own, as that of a creator, or as the owner of a secret ID. */
export function isSamePerson(one: Token, other: Token): boolean {
  const entitiesOf = (token: Token) =>
    [token, ...sponsorsOf(token)].flatMap(lineOf).flatMap(({ entity }) => entity ?? []);
  return entitiesOf(one).some((entity) => entitiesOf(other).includes(entity));
}

/** Returns the creators whose gates the token meets. */
export function gatekeepersOf({ creator, keepsGates }: Token): readonly Token[] {
  return creator !== undefined && keepsGates ? [creator, ...gatekeepersOf(creator)] : [];
}

/** Returns the creators whose denies the token meets. */
function deniersOf({ creator, keepsDenies }: Token): readonly Token[] {
  return creator !== undefined && keepsDenies ? [creator, ...deniersOf(creator)] : [];
}

/** True if a deny of a creator decides about the path, which begins at the token's namespace. */
export function isDeniedByCreator(state: State, token: Token, path: string): boolean {
  return deniersOf(token).some((each) => denies(rulesOf(state, policiesOf(state, each)), path));
}

/**
 * A token keeps the policies that it was issued with. Those of its entity and groups are always today's. The result also has
 * the other names under which it holds shares.
 */
export function policiesOf(state: State, { entity, policies }: Pick<Token, "entity" | "policies">): readonly string[] {
  if (entity === undefined) return policies;
  const joined = [...state.groups.values()].filter(({ members }) => members.includes(entity));
  const onCall = membershipsOf(state, entity).length > 0 ? [ON_CALL] : [];
  const groups = [...state.groups].flatMap(([name, group]) => (joined.includes(group) ? name : []));
  const holders = state.shares.length === 0 ? [] : [...entity.ids, ...groups];
  return [...policies, ...entity.policies, ...onCall, ...holders, ...joined.flatMap((group) => group.policies)];
}

/** Returns the names that grant a token something. The denies and gates of all that `policiesOf` returns apply besides. */
export function grantsTo(state: State, token: Pick<Token, "entity" | "policies" | "hasOnlyNamed">): readonly string[] {
  return token.hasOnlyNamed ? token.policies : policiesOf(state, token);
}

/** Returns the sets of names that must each allow a request of the token. */
export function heldBy(state: State, token: Parameters<typeof grantsTo>[1]): readonly (readonly string[])[] {
  return [...(token.hasOnlyNamed ? [token.policies] : []), policiesOf(state, token)];
}

export function rulesOf(state: State, names: readonly string[]): readonly Rule[] {
  return [...names.flatMap((name) => state.rulesOf(name) ?? []), ...sharedRules(state, names)];
}

/** Returns the running memberships of an entity. After a merge it may have several, which end together. */
export function membershipsOf({ memberships, nowMs }: State, entity: Entity | undefined): readonly Membership[] {
  return memberships.filter((each) => each.entity === entity && nowMs < each.endMs);
}

/** Moves the end of the entity's membership, or begins one. */
export function setEnd(state: State, entity: Entity, endMs: number): void {
  const running = membershipsOf(state, entity);
  for (const membership of running) membership.endMs = endMs;
  if (running.length === 0) state.memberships.push({ entity, endMs });
}

/**
 * Returns the bounds of what a token makes at a path: the token's own, and each membership without which it could not use
 * one of the capabilities at once. A creator's membership counts if it lifts that creator's gate or deny.
 */
export function boundsOf(
  state: State,
  token: Token,
  path: string,
  ...capabilities: Capability[]
): readonly Membership[] {
  const [own, keepers] = [path.slice(token.namespace.length), [token, ...gatekeepersOf(token)]];
  const allows = (capability: Capability, absent?: Entity): boolean => {
    const rules = (each: Token, names = policiesOf(state, each)) =>
      rulesOf(
        state,
        names.filter((name) => name !== ON_CALL || each.entity !== absent),
      );
    const isGranted = heldBy(state, token).every((names) => grants(rules(token, names), capability, own));
    const isDenied = deniersOf(token).some((each) => denies(rules(each), own));
    return isGranted && !isDenied && !keepers.some((each) => gates(rules(each), capability, own));
  };
  const needed = keepers.filter(({ entity }) => capabilities.some((each) => allows(each) && !allows(each, entity)));
  return [...token.bounds, ...needed.flatMap(({ entity }) => membershipsOf(state, entity))];
}

/** Records a link, webhook or reference that a token has written. */
export function delegate(state: State, standing: Pick<Standing, "path" | "owner" | "chosen">): void {
  const bounds = boundsOf(state, standing.owner, standing.path, "sudo");
  state.standing.set(standing.path, { kind: "standing", isCutOff: false, bounds, ...standing });
}

/** Returns infinity for what has no bound. */
export function endOfBounds({ bounds }: Bound): number {
  return Math.min(...bounds.map(({ endMs }) => endMs));
}

export function hasLapsed({ nowMs }: State, bound: Bound): boolean {
  return nowMs >= endOfBounds(bound);
}
