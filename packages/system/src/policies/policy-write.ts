/** Writes an ACL policy, for both paths that do so. */

import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import { type LogicalResponse, withWarnings } from "@strongroom/logical";
import { openRuleWarnings } from "../access/open-paths.ts";
import { locatePath } from "../access/policy-body.ts";
import { bypassWarnings } from "./bypass-warnings.ts";
import { parameterWarnings } from "./parameter-warnings.ts";
import { type HistoryServices, VersionedPolicy } from "./policy-history.ts";
import { type PolicyWrite, recordWrite } from "./policy-settings.ts";
import { ruleWarnings } from "./rule-warnings.ts";
import { takeFromTrash } from "./trashed-policy.ts";

const RESTRICTIONS_EXPIRE =
  "the deny rules and gates of this policy expire with it, and other policies may then allow those paths";

/** Stores a policy. Throws `PolicyParseError` for invalid text, and `LogicalError` for an invalid name or setting. */
export async function putPolicy(
  services: Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "trash"> & HistoryServices,
  systems: readonly SystemBackend[],
  context: SystemContext,
  write: PolicyWrite,
): Promise<LogicalResponse> {
  const { policies } = services;
  const { transaction, nowMs } = context;
  const { name, text } = write;
  const versioned = new VersionedPolicy(services, transaction, name, nowMs);
  const before = write.fields.has("restored_from") ? versioned.history() : undefined;
  const { expiresMs, warnings } = recordWrite(versioned, context, write);
  const lost = before?.endedMs === undefined ? [] : takeFromTrash(services, context, { name, ended: before });
  const policy = policies.put(transaction, name, text, expiresMs);
  const targetOf = (pattern: string) =>
    locatePath(services, systems, transaction, pattern.replace(/(?<=\/)\*$/, "any").replace(/\*$/, "")).served;
  const ineffective = [...openRuleWarnings(policy, targetOf), ...parameterWarnings(policy, targetOf)];
  const restricts = policy.rules.some((rule) => rule.gate !== undefined || rule.capabilities.has("deny"));
  const lifted = restricts && expiresMs !== undefined ? [RESTRICTIONS_EXPIRE] : [];
  const search = { services, systems, tx: transaction, pacer: context.pacer };
  const bypassed = restricts ? await bypassWarnings(search, policy) : [];
  return withWarnings({ kind: "empty" }, [
    ...warnings,
    ...lost,
    ...lifted,
    ...(await ruleWarnings(search, policy)),
    ...ineffective,
    ...bypassed,
  ]);
}
