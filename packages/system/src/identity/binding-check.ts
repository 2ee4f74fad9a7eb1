/**
 * The permission to lead a login to an existing entity or group. The login gets the policies of that owner, so rights on
 * aliases alone are not enough (CVE-2021-41802). The client needs a way to change the owner itself.
 */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { BindingCheck } from "@strongroom/core/identity";
import { LogicalError, lowerCase } from "@strongroom/logical";

/** The check for the token of this request. It throws `LogicalError` permission_denied. */
export function bindingCheck(
  { policies }: Pick<CoreServices, "policies">,
  { transaction, bearer }: SystemContext,
  kind: "entity" | "group",
  action = `binding an alias to an existing ${kind}`,
): BindingCheck {
  return ({ id, name }) => {
    const acl = policies.aclWith(transaction, bearer.entry, bearer.identity, "write");
    const spelling = { prefix: `identity/${kind}/name/`, respell: lowerCase };
    const byId = acl.check({ path: `identity/${kind}/id/${id}`, operation: "update" });
    if (byId.outcome === "allowed") return;
    const byName = acl.check({ path: spelling.prefix + lowerCase(name), spelling, operation: "update" });
    const byBody = acl.check({ path: `identity/${kind}`, operation: "update" });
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
