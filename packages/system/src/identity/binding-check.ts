/**
 * The permission to lead a login to an existing entity or group. The login gets the policies of that owner, so rights on
 * aliases alone are not enough (CVE-2021-41802). The client needs a way to change the owner itself.
 */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { BindingCheck } from "@strongroom/core/identity";
import { checkApproved } from "@strongroom/core/policies";
import { LogicalError, lowerCase } from "@strongroom/logical";
import type { AclQuery } from "@strongroom/policy";

type Kind = "entity" | "group";

/** The check for the token of this request. It throws `LogicalError` permission_denied. */
export function bindingCheck(
  services: Pick<CoreServices, "policies">,
  context: SystemContext,
  kind: Kind,
  action = `binding an alias to an existing ${kind}`,
): BindingCheck {
  return ({ id, name }) => {
    if (identityRight(services, context, { kind, id, name }, { operation: "update" }) === "allowed") return;
    throw new LogicalError("permission_denied", `${action} needs update on identity/${kind}/id/${id}`, {
      fromState: true,
    });
  };
}

/** Asks about all routes of an entity or a group. The answer is `parameters` if it depends on those, and none were given. */
export function identityRight(
  { policies }: Pick<CoreServices, "policies">,
  { transaction, bearer, approval }: SystemContext,
  { kind, id, name }: { readonly kind: Kind; readonly id: string; readonly name: string },
  { operation, parameters }: { readonly operation: "read" | "update"; readonly parameters?: AclQuery["parameters"] },
): "allowed" | "parameters" | "denied" {
  const acl = policies.aclWith(transaction, bearer.entry, bearer.identity, operation === "read" ? "read" : "write");
  const check = (query: Omit<AclQuery, "operation">) =>
    checkApproved(acl, { ...query, operation, ...(parameters && { parameters }) }, approval);
  const spelling = { prefix: `identity/${kind}/name/`, respell: lowerCase };
  const byId = check({ path: `identity/${kind}/id/${id}` });
  if (byId.outcome === "allowed") return "allowed";
  const byName = check({ path: spelling.prefix + lowerCase(name), spelling });
  const byBody = operation === "update" ? [check({ path: `identity/${kind}` })] : [];
  // A rule that withholds this entity or group outweighs the broader ways to change it.
  if ([byId, byName].some(({ reason }) => reason.type === "explicit-deny" || reason.type === "approval"))
    return "denied";
  const outcomes = [byId, byName, ...byBody].map(({ outcome }) => outcome);
  if (outcomes.includes("allowed")) return "allowed";
  return outcomes.includes("parameters") ? "parameters" : "denied";
}
