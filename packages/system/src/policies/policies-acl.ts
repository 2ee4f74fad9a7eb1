/** `sys/policies/acl`, and Vault's older `sys/policy`: the names of all policies. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { LogicalResponse } from "@strongroom/logical";
import { requirePolicyName } from "@strongroom/policy";
import { nameListPath } from "../common/name-list.ts";

export function policiesAclPath({ policies }: Pick<CoreServices, "policies">): SystemPath {
  return nameListPath({
    pattern: "policies/acl",
    access: "policy",
    names: (tx) => policies.list(tx),
    summary: "List the names of all policies.",
    synopsis: "The names of all policies.",
    description: "The root policy, which has no text, comes last.",
  });
}

export function policyPath({ policies }: Pick<CoreServices, "policies">): SystemPath {
  const names = async ({ transaction }: SystemContext): Promise<LogicalResponse> => {
    const keys = await policies.list(transaction);
    return { kind: "data", data: { keys, policies: keys } };
  };
  return defineSystemPath({
    pattern: "policy",
    effect: { sameAs: "policies/acl" },
    access: "policy",
    reply: "top-level",
    operations: {
      read: { summary: "Show the names of all policies.", handler: names },
      list: { summary: "List the names of all policies.", handler: names },
    },
    synopsis: "The names of all policies.",
    description: "Vault's older path, which works like sys/policies/acl.",
  });
}

/** The full names of the policies at any depth below `folder`. Throws `LogicalError`. */
export async function policiesBelow(
  { policies }: Pick<CoreServices, "policies">,
  { transaction }: SystemContext,
  folder = "",
): Promise<readonly string[]> {
  const prefix = folder === "" ? "" : `${requirePolicyName(folder)}/`;
  return (await policies.list(transaction)).filter((name) => name.startsWith(prefix));
}
