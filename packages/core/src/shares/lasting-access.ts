/** What is left of a token's access at a later time. A share must not turn timed access into lasting access. */
import type { Origin } from "@strongroom/logical";
import { CompiledAcl, mergeRules, RuleSet } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { enclosingOwner, inNamespace, type Namespace, namespaceOf } from "../common/namespace.ts";
import { type Identities, identityOf } from "../identity/identities.ts";
import type { Identity } from "../identity/identity.ts";
import { allPolicies } from "../identity/token-identity.ts";
import type { PolicyHolder, PolicyStore } from "../policies/policy-store.ts";
import type { ShareStore } from "./share-store.ts";

interface Services {
  readonly identities: Identities;
  readonly policies: PolicyStore;
  readonly shares: ShareStore;
}

interface Bearer {
  readonly entry: PolicyHolder & { readonly origin?: Origin | undefined };
  readonly identity: Identity;
}

/** Returns an identity of `home` without the memberships that end before `untilMs`. */
export function lastingIdentity(
  { groups }: Identities,
  tx: Transaction,
  { home, identity }: { readonly home: Namespace; readonly identity: Identity },
  untilMs: number,
): Identity {
  const { entity, endMs = Infinity } = identity;
  if (entity === undefined || endMs >= untilMs) return identity;
  const groupIds = entity.groupIds.filter((id) => (entity.groupEndsMs?.[id] ?? Infinity) >= untilMs);
  const { direct, inherited } = inNamespace(tx, home, () => groups.ofEntity(tx, { groupIds }));
  return identityOf(entity, [...direct, ...inherited]);
}

/** Returns the ACL of a token without the memberships and shares that end before `untilMs`. */
export function lastingAcl(
  { identities, policies, shares }: Services,
  tx: Transaction,
  { entry, identity: current }: Bearer,
  untilMs: number,
): CompiledAcl {
  const home = enclosingOwner(namespaceOf(tx), entry);
  if (home === undefined || entry.origin?.bounds?.some(({ endMs }) => endMs < untilMs)) return new CompiledAcl([]);
  const identity = lastingIdentity(identities, tx, { home, identity: current }, untilMs);
  const names = allPolicies(entry.policies, identity);
  const rules = shares.heldBy(tx, { home, policies: names, identity, lastingMs: untilMs }).rulesOf();
  return policies
    .acl(tx, names, identity.templates, "write", home)
    .withShares(new RuleSet(mergeRules(rules.map((rule) => [rule.pattern, rule]))));
}
