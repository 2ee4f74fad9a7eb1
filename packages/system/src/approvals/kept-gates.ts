/** Keeps a token from shedding a gate by creating a child with only some of its policies. */
import { ownedBy } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { TokenEntry } from "@strongroom/core/token";
import { refused } from "@strongroom/logical";
import { gateOf, NEEDED, Patterns } from "@strongroom/policy";

const OPERATIONS = ["read", "list", "scan", "create", "update", "patch", "delete", "recover"] as const;

/** Throws `LogicalError` if the child could use a path with fewer approvals than its parent needs there. */
export async function requireGatesKept(
  { policies, budgets }: Pick<CoreServices, "budgets" | "policies">,
  context: SystemContext,
  child: Pick<TokenEntry, "policies" | "entityId">,
): Promise<void> {
  const { transaction, bearer, namespace } = context;
  const own = policies.aclWith(transaction, bearer.entry, bearer.identity, "write");
  const gated = own.rules.flatMap(({ gates, pattern }) => (gates === undefined ? [] : [pattern]));
  if (gated.length === 0) return;
  const childs = policies.aclOf(transaction, { ...child, ...ownedBy(namespace) }, "write");
  // A rule of the child may cover only a part of a gated pattern.
  const patterns = new Patterns([...own.rules, ...childs.rules].map(({ pattern }) => pattern));
  await patterns.visit(gated, budgets.pacer(context), (path) => {
    for (const operation of OPERATIONS) {
      const [query, needed] = [{ path, operation }, NEEDED[operation]];
      const rules = childs.deciding(query);
      if (rules.length === 0 || !rules.every((rule) => rule.grants(needed))) continue;
      const kept = new Set(gateOf(rules, needed)?.factors.map((factor) => JSON.stringify(factor)));
      const parents = own.deciding(query);
      if ((gateOf(parents, needed)?.factors ?? []).every((factor) => kept.has(JSON.stringify(factor)))) continue;
      const key = parents.find(({ gates }) => gates !== undefined)?.pattern.key;
      throw refused(
        `the new token could ${operation} ${JSON.stringify(key)} without the approval that this token needs: include the policy with that control_group`,
      );
    }
  });
}
