/** Writes an ACL policy, for both paths that do so. */

import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import { ANY_POLICY_NAME, APPROVALS, CHANGE_FEED, LIST_FILTERS } from "@strongroom/core/node";
import { type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import { isPlainPolicyName, LIST_FILTER_KEY } from "@strongroom/policy";
import { openRuleWarnings } from "../access/open-paths.ts";
import { locatePath } from "../access/policy-body.ts";
import { bypassWarnings } from "./bypass-warnings.ts";
import { parameterWarnings } from "./parameter-warnings.ts";
import { type HistoryServices, VersionedPolicy } from "./policy-history.ts";
import { type PolicyWrite, recordWrite } from "./policy-settings.ts";
import { ruleWarnings } from "./rule-warnings.ts";

const RESTRICTIONS_EXPIRE =
  "the deny rules and gates of this policy expire with it, and other policies may then allow those paths";

/** Stores a policy. Throws `PolicyParseError` for invalid text, and `LogicalError` for an invalid name or setting. */
export async function putPolicy(
  services: Pick<CoreServices, "dependencies" | "mounts" | "namespaces"> & HistoryServices,
  systems: readonly SystemBackend[],
  context: SystemContext,
  write: PolicyWrite,
): Promise<LogicalResponse> {
  const { policies, dependencies } = services;
  const { transaction, nowMs } = context;
  const { name, text } = write;
  const requireVersion = async (version: number, feature: string, alternative: string): Promise<void> => {
    const { clusterVersion = 1 } = await dependencies.cluster.status();
    if (clusterVersion >= version) return;
    throw refused(
      `a member of the cluster runs an older version that does not support ${feature}: upgrade all members first, or ${alternative}`,
    );
  };
  if (!isPlainPolicyName(name))
    await requireVersion(ANY_POLICY_NAME, "such names", "use letters, digits and _ . @ : ~ + = -");
  const { expiresMs, warnings } = recordWrite(new VersionedPolicy(services, transaction, name, nowMs), context, write);
  const policy = policies.put(transaction, name, text, expiresMs);
  if (policy.rules.some((rule) => rule.subscribeEventTypes !== undefined))
    await requireVersion(CHANGE_FEED, "subscribe_event_types", "leave it out");
  if (policy.rules.some((rule) => rule.listFilter !== undefined))
    await requireVersion(LIST_FILTERS, LIST_FILTER_KEY, "leave it out");
  if (policy.rules.some((rule) => rule.gate !== undefined))
    await requireVersion(APPROVALS, "control_group", "leave the rule out");
  const targetOf = (pattern: string) =>
    locatePath(services, systems, transaction, pattern.replace(/(?<=\/)\*$/, "any").replace(/\*$/, "")).served;
  const ineffective = [...openRuleWarnings(policy, targetOf), ...parameterWarnings(policy, targetOf)];
  const restricts = policy.rules.some((rule) => rule.gate !== undefined || rule.capabilities.has("deny"));
  const lifted = restricts && expiresMs !== undefined ? [RESTRICTIONS_EXPIRE] : [];
  const search = { services, systems, tx: transaction, pacer: context.pacer };
  const bypassed = restricts ? await bypassWarnings(search, policy) : [];
  return withWarnings({ kind: "empty" }, [
    ...warnings,
    ...lifted,
    ...(await ruleWarnings(search, policy)),
    ...ineffective,
    ...bypassed,
  ]);
}
