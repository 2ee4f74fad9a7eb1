/** Writes an ACL policy, for both paths that do so. */

import type { CoreServices, SystemBackend } from "@strongroom/core/endpoint";
import { ANY_POLICY_NAME, APPROVALS, CHANGE_FEED, LIST_FILTERS } from "@strongroom/core/node";
import { type Fields, LogicalError, type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import { deadRuleWarnings, isPlainPolicyName, LIST_FILTER_KEY, requirePolicyName } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { openRuleWarnings } from "./open-paths.ts";
import { locatePath } from "./policy-body.ts";

/**
 * OpenBao's restrictions for a policy or its changes. This server does not enforce them, so it rejects them: without
 * them the policy would allow more than intended.
 */
export const UNENFORCED_FIELDS: {
  readonly ttl: { readonly type: "json"; readonly description: string };
  readonly expiration: { readonly type: "json"; readonly description: string };
  readonly cas: { readonly type: "json"; readonly description: string };
  readonly cas_required: { readonly type: "bool"; readonly description: string };
} = {
  ttl: { type: "json", description: "Must be empty: policies do not expire." },
  expiration: { type: "json", description: "Must be empty: policies do not expire." },
  cas: { type: "json", description: "Rejected: policies have no versions." },
  cas_required: { type: "bool", description: "Must be false: policies have no versions." },
};

type PolicyFields = Fields<typeof UNENFORCED_FIELDS> & { get(name: "name"): string | undefined };

/** Stores a policy. Throws `PolicyParseError` for invalid text, and `LogicalError` for an unsupported name or field. */
export async function putPolicy(
  services: Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "policies">,
  systems: readonly SystemBackend[],
  transaction: Transaction,
  { fields, text }: { readonly fields: PolicyFields; readonly text: string },
): Promise<LogicalResponse> {
  const { policies, dependencies } = services;
  refuseUnenforced(fields);
  const name = requirePolicyName(fields.get("name") ?? "");
  const requireVersion = async (version: number, feature: string, alternative: string): Promise<void> => {
    const { clusterVersion = 1 } = await dependencies.cluster.status();
    if (clusterVersion >= version) return;
    throw refused(
      `a member of the cluster runs an older version that does not support ${feature}: upgrade all members first, or ${alternative}`,
    );
  };
  if (!isPlainPolicyName(name))
    await requireVersion(ANY_POLICY_NAME, "such names", "use letters, digits and _ . @ : ~ + = -");
  const policy = policies.put(transaction, name, text);
  if (policy.rules.some((rule) => rule.subscribeEventTypes !== undefined))
    await requireVersion(CHANGE_FEED, "subscribe_event_types", "leave it out");
  if (policy.rules.some((rule) => rule.listFilter !== undefined))
    await requireVersion(LIST_FILTERS, LIST_FILTER_KEY, "leave it out");
  if (policy.rules.some((rule) => rule.gate !== undefined))
    await requireVersion(APPROVALS, "control_group", "leave the rule out");
  const open = openRuleWarnings(policy, (path) => locatePath(services, systems, transaction, path).served);
  return withWarnings({ kind: "empty" }, [...deadRuleWarnings(policy), ...open]);
}

function refuseUnenforced(fields: PolicyFields): void {
  for (const name of ["ttl", "expiration"] as const) {
    const node = fields.get(name);
    if (node === undefined || node.isNull() || /^0?s?$/.test(node.asString() ?? node.asNumberText() ?? "?")) continue;
    throw new LogicalError(
      "invalid_field",
      `${name} is not supported: policies do not expire; delete the policy in time`,
    );
  }
  if (fields.get("cas")?.isNull() === false || fields.get("cas_required") === true) {
    throw new LogicalError("invalid_field", "check-and-set is not supported for policies: they have no versions");
  }
}
