/** The group of the cluster's administrators, whose logins no other client may change (ADR 149). It is of the root namespace. */
import { ROOT_POLICY } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf } from "../common/namespace.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import type { Entity } from "./entity.ts";
import type { Group } from "./group.ts";
import type { Identities } from "./identities.ts";
import type { Identity } from "./identity.ts";
import { readJson, writeJson } from "./identity-rows.ts";
import { allPolicies, grantingIdentity } from "./token-identity.ts";

const PATH = "administrators";

/** A token of the root namespace, with its identity. */
interface Client {
  readonly entry: { readonly policies: readonly string[]; readonly noIdentityPolicies?: true | undefined };
  readonly identity: Identity;
}

/** Undefined in any namespace but the root, and if no group is named or it was deleted. */
export function administratorsGroup({ rows, groups }: Identities, tx: Transaction): Group | undefined {
  if (namespaceOf(tx).parent !== undefined) return undefined;
  const row = readJson<{ readonly groupId: string }>(rows.view(tx), PATH);
  return row && tx.unguarded(() => groups.get(tx, row.groupId));
}

/** An empty ID names no group. */
export function nameAdministrators({ rows }: Identities, tx: Transaction, groupId: string): void {
  writeJson(rows.view(tx), PATH, { groupId });
}

/** Returns the administrators' group, unless the client is an administrator: it has root, or all policies of that group. */
export function groupAbove(identities: Identities, tx: Transaction, client: Client): Group | undefined {
  const policies = policiesOf(client);
  const group = policies.includes(ROOT_POLICY) ? undefined : administratorsGroup(identities, tx);
  if (group === undefined) return undefined;
  return group.policies.length > 0 && group.policies.every((name) => policies.includes(name)) ? undefined : group;
}

export function policiesOf({ entry, identity }: Client): readonly string[] {
  return allPolicies(entry.policies, grantingIdentity(entry, identity));
}

/** True for a direct or an indirect member. */
export function isMember({ groups }: Identities, tx: Transaction, group: Group, entity: Entity): boolean {
  const { direct, inherited } = groups.ofEntity(tx, entity);
  return [...direct, ...inherited].some(({ id }) => id === group.id);
}

/** Throws `PermissionDeniedError` if the entity is an administrator's, and the client is none. */
export function requireRankFor(identities: Identities, tx: Transaction, client: Client, entity: Entity): void {
  const group = groupAbove(identities, tx, client);
  if (group !== undefined && isMember(identities, tx, group, entity)) throw onlyAdministrators(group);
}

export function onlyAdministrators(group: Group, action = "change how they log in"): PermissionDeniedError {
  return new PermissionDeniedError(`permission denied: only the administrators, ${group.name}, may ${action}`);
}
