/** Keeps a token from shedding a gate by creating a child with only some of its policies. */
import { ownedBy } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { TokenEntry } from "@strongroom/core/token";
import { refused } from "@strongroom/logical";
import { aclChanges } from "@strongroom/policy";

/** Throws `LogicalError` if the child could use a path with fewer approvals than its parent needs there. */
export async function requireGatesKept(
  { policies, budgets }: Pick<CoreServices, "budgets" | "policies">,
  context: SystemContext,
  child: Pick<TokenEntry, "policies" | "entityId">,
): Promise<void> {
  const { transaction, bearer, namespace } = context;
  const before = policies.aclWith(transaction, bearer.entry, bearer.identity, "write");
  const gated = before.rules.flatMap(({ gates, pattern }) => (gates === undefined ? [] : [pattern]));
  if (gated.length === 0) return;
  const after = policies.aclOf(transaction, { ...child, ...ownedBy(namespace) }, "write");
  const extent = { scopes: gated, folders: true } as const;
  for (const change of await aclChanges({ before, after }, (path) => ({ path }), budgets.pacer(context), extent)) {
    const [capability] = change.weakened.find(({ condition }) => condition === "control_group")?.capabilities ?? [];
    if (capability === undefined) continue;
    const key = before.matching({ path: change.path, operation: "read" }).find(({ gates }) => gates)?.pattern.key;
    throw refused(
      `the new token could ${capability} ${JSON.stringify(key)} without the approval that this token needs: include the policy with that control_group`,
    );
  }
}
