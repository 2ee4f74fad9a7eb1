/**
 * The permission to lead a login to an existing entity or group. The login gets the policies of that owner, so rights on
 * aliases alone are not enough (CVE-2021-41802). The client needs a way to change the owner itself.
 */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { BindingCheck } from "@strongroom/core/identity";
import { checkApproved } from "@strongroom/core/policies";
import { LogicalError, lowerCase } from "@strongroom/logical";
import type { AclQuery } from "@strongroom/policy";

/** The check for the token of this request. It throws `LogicalError` permission_denied. */
export function bindingCheck(
  { policies }: Pick<CoreServices, "policies">,
  { transaction, bearer, approval }: SystemContext,
  kind: "entity" | "group",
  action = `binding an alias to an existing ${kind}`,
): BindingCheck {
  return ({ id, name }) => {
    const acl = policies.aclWith(transaction, bearer.entry, bearer.identity, "write");
    const check = (query: Omit<AclQuery, "operation">) =>
      checkApproved(acl, { ...query, operation: "update" }, approval);
    const spelling = { prefix: `identity/${kind}/name/`, respell: lowerCase };
    const byId = check({ path: `identity/${kind}/id/${id}` });
    if (byId.outcome === "allowed") return;
    const byName = check({ path: spelling.prefix + lowerCase(name), spelling });
    const byBody = check({ path: `identity/${kind}` });
    // A rule that withholds this entity or group outweighs the broader ways to change it.
    const isWithheld = [byId, byName].some(
      ({ reason }) => reason.type === "explicit-deny" || reason.type === "approval",
    );
    if (!isWithheld && (byName.outcome === "allowed" || byBody.outcome === "allowed")) return;
    throw new LogicalError("permission_denied", `${action} needs update on identity/${kind}/id/${id}`, {
      fromState: true,
    });
  };
}
