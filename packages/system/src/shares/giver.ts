/** A client gives no more than it has, and for no longer. */

import { enclosingOwner, inNamespace, ownedBy } from "@strongroom/core/common";
import type { SystemContext } from "@strongroom/core/endpoint";
import { allPolicies, grantingIdentity, type Identity } from "@strongroom/core/identity";
import {
  lackingRight,
  lastingIdentity,
  pathOfFolder,
  policyEndMs,
  ROLE_SEGMENT,
  rulesOfRole,
  type Share,
  type SharedFolder,
  sectionsOf,
  type Term,
} from "@strongroom/core/shares";
import { denied, type Origin, type Touch } from "@strongroom/logical";
import { includesGate } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import type { Named } from "./named-share.ts";
import { type CurrentHolder, holdersNamed, type Scope } from "./share-holders.ts";

/**
 * Returns the origin of a share if the client's policies have all rights of a role; its own shares do not count. `sudo` stands in
 * for a missing capability, but not for a deny or a limit. `term` ends with the timed access that it may need. Throws `LogicalError`.
 */
export async function requireGiver(
  { identities, policies }: Scope["services"],
  context: SystemContext,
  given: SharedFolder & Pick<Share, "role">,
): Promise<{ readonly origin: Origin; readonly term: Term }> {
  const { transaction: tx, namespace } = context;
  const { entry, identity } = context.bearer;
  const home = present(enclosingOwner(namespace, entry), "a token works in its namespace and below");
  const endOf = (name: string) => policyEndMs(policies, tx, home, name);
  const lackingFor = async (assumed: Identity, sudo: boolean, minEndMs = Infinity) => {
    const lackingWith = (holder: Identity) => {
      const names = allPolicies(entry.policies, holder).filter((name) => endOf(name) >= minEndMs);
      const acl = policies.acl(tx, names, assumed.templates, "write", home);
      return lackingRight(tx, sudo ? acl.withShares(rulesOfRole(given, given.role, acl.prefix)) : acl, given);
    };
    const granting = grantingIdentity(entry, assumed);
    return (await lackingWith(granting)) ?? (granting === assumed ? undefined : await lackingWith(assumed));
  };
  const lacking = await lackingFor(identity, context.sudo, 0);
  if (lacking !== undefined) {
    const right = `${lacking.operation} on ${JSON.stringify(lacking.path)}`;
    throw denied(`a share gives only what the policies of this token allow without limits, and that is not ${right}`);
  }
  const lasting = lastingIdentity(identities, tx, home, identity);
  const givenWith = ({ bounds, ...origin }: Origin, names: readonly string[]) => {
    const endMs = Math.min(...names.map(endOf), ...(bounds ?? []).map((bound) => bound.endMs));
    const needed = names.map((name) => {
      const { incarnation } = inNamespace(tx, home, () => policies.lifeOf(tx, name)) ?? {};
      return { ...ownedBy(home), name, incarnation };
    });
    return {
      origin,
      term: endMs === Infinity ? {} : { endMs, bounds, policies: names.length > 0 ? needed : undefined },
    };
  };
  const expiring = allPolicies(entry.policies, identity).filter((name) => endOf(name) < Infinity);
  if ((lasting === identity && expiring.length === 0) || !(await lackingFor(lasting, false)))
    return givenWith(context.origin(), []);
  const needs = context.sudo && !(await lackingFor(lasting, true)) ? "sudo" : "memberships";
  return givenWith(context.origin(lasting === identity ? undefined : needs), expiring);
}

/** A client meets its own gates on all that it gives. */
export function touchesOfShare(given: SharedFolder & Pick<Share, "role">): readonly Touch[] {
  return sectionsOf(given, given.role).flatMap(({ path, operations }) =>
    operations.map((operation) => ({ operation, path: `${path}*` })),
  );
}

/** A write that replaces a role needs the right to delete that one. Throws `LogicalError` permission_denied. */
export async function requireRemoval(
  services: Scope["services"],
  context: SystemContext,
  replaced: Named,
  holder: CurrentHolder,
): Promise<void> {
  const path = `sys/shares/${pathOfFolder(replaced)}${replaced.role}:${replaced.name}`;
  const acl = services.policies.aclOf(context.transaction, context.token, "write");
  if (acl.check({ path, operation: "delete" }).outcome !== "allowed")
    throw denied(`the holder is ${replaced.role} of this folder, and this token may not delete that share`);
  await requireOtherNames(services, context, replaced, { holder, operation: "delete" });
}

/** A deny or a gate that names a holder holds for all its names. Throws `LogicalError` permission_denied. */
export async function requireOtherNames(
  services: Scope["services"],
  { transaction: tx, token, approval }: SystemContext,
  given: SharedFolder & Pick<Share, "role">,
  { holder, operation }: { readonly holder: CurrentHolder; readonly operation: "update" | "delete" },
): Promise<void> {
  const acl = services.policies.aclOf(tx, token, "write");
  const start = `sys/shares/${pathOfFolder(given)}${given.role}:`;
  const usual = [holder.key, holder.name, ...(holder.kind === "entity" ? [`person:${holder.name}`] : [])];
  for (const rule of [...[...acl.rules, ...acl.narrowingRules].filter(({ denies }) => denies), ...acl.gated]) {
    const { literal, glob } = rule.pattern;
    const match = ROLE_SEGMENT.exec(literal);
    const name = match ? literal.slice(match.index + match[0].length) : "";
    if (name === "") continue;
    await tx.pacer.step();
    const isMeant = !glob && holdersNamed({ services, tx }, name).some(({ key }) => key === holder.key);
    for (const path of (isMeant ? [name] : usual)
      .map((each) => start + each)
      .filter((each) => rule.matches(acl.prefix + each))) {
      const { reason } = acl.check({ path, operation });
      if (reason.type === "explicit-deny") throw denied("a rule denies this share under another name of its holder");
      if (reason.type === "approval" && !includesGate(approval?.gate, reason.gate))
        throw denied(`this share needs an approval: ask for it at ${path}`);
    }
  }
}
