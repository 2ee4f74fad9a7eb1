/** What a token may do without its timed access, which can be withdrawn at any time. No share must outlast that. */
import type { Origin } from "@strongroom/logical";
import { CompiledAcl, mergeRules, RuleSet } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { enclosingOwner, inNamespace, type Namespace, namespaceOf } from "../common/namespace.ts";
import { type Identities, identityOf } from "../identity/identities.ts";
import type { Identity } from "../identity/identity.ts";
import { allPolicies, grantingIdentity } from "../identity/token-identity.ts";
import type { PolicyHolder, PolicyStore } from "../policies/policy-store.ts";
import type { MoveServices } from "./moved-shares.ts";

interface Bearer {
  readonly entry: PolicyHolder & { readonly origin?: Origin | undefined };
  readonly identity: Identity;
}

/** Returns an identity of `home` without the memberships that have an end. */
export function lastingIdentity(
  { groups }: Identities,
  tx: Transaction,
  home: Namespace,
  identity: Identity,
): Identity {
  const { entity, endMs } = identity;
  if (entity === undefined || endMs === undefined) return identity;
  const groupIds = entity.groupIds.filter((id) => entity.groupEndsMs?.[id] === undefined);
  const { direct, inherited } = inNamespace(tx, home, () => groups.ofEntity(tx, { groupIds }));
  return identityOf(entity, [...direct, ...inherited]);
}

/** Returns the expiry of a policy of `home`, which is infinite if it has none. */
export function policyEndMs(policies: PolicyStore, tx: Transaction, home: Namespace, name: string): number {
  return inNamespace(tx, home, () => policies.withExpiry(tx, name).expiresMs) ?? Infinity;
}

/** Returns the ACL of a token without the memberships, policies and shares that have an end. */
export function lastingAcl(
  { identities, policies, shares }: MoveServices & { readonly identities: Identities },
  tx: Transaction,
  { entry, identity: current }: Bearer,
): CompiledAcl {
  const home = enclosingOwner(namespaceOf(tx), entry);
  if (home === undefined || entry.origin?.bounds !== undefined) return new CompiledAcl([]);
  const identity = lastingIdentity(identities, tx, home, current);
  const lasts = (name: string): boolean => policyEndMs(policies, tx, home, name) === Infinity;
  const aclWith = (holder: Identity): CompiledAcl => {
    const names = allPolicies(entry.policies, holder).filter(lasts);
    const rules = shares.heldBy(tx, { home, policies: names, identity: holder, onlyLasting: true }).rulesOf();
    return policies
      .acl(tx, names, identity.templates, "write", home)
      .withShares(new RuleSet(mergeRules(rules.map((rule) => [rule.pattern, rule]))));
  };
  const granting = grantingIdentity(entry, identity);
  return granting === identity ? aclWith(identity) : aclWith(granting).within(aclWith(identity));
}
