/** Keeps a token from shedding a gate by creating a child with only some of its policies. */
import { ownedBy } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { TokenEntry } from "@strongroom/core/token";
import { refused } from "@strongroom/logical";
import { gateOf, NEEDED } from "@strongroom/policy";

const OPERATIONS = ["read", "list", "scan", "create", "update", "patch", "delete", "recover"] as const;

/** Throws `LogicalError` if the child could use a path with fewer approvals than its parent needs there. */
export function requireGatesKept(
  policies: CoreServices["policies"],
  { transaction, bearer, namespace }: SystemContext,
  child: Pick<TokenEntry, "policies" | "entityId">,
): void {
  const own = policies.aclWith(transaction, bearer.entry, bearer.identity, "write");
  const gated = own.rules.filter(({ gates }) => gates !== undefined);
  if (gated.length === 0) return;
  const childs = policies.aclOf(transaction, { ...child, ...ownedBy(namespace) }, "write");
  for (const { pattern } of gated) {
    for (const operation of OPERATIONS) {
      const [query, needed] = [{ path: pattern.key, operation }, NEEDED[operation]];
      const rules = childs.deciding(query);
      if (rules.length === 0 || !rules.every((rule) => rule.grants(needed))) continue;
      const kept = new Set(gateOf(rules, needed)?.factors.map((factor) => JSON.stringify(factor)));
      const factors = gateOf(own.deciding(query), needed)?.factors ?? [];
      if (factors.every((factor) => kept.has(JSON.stringify(factor)))) continue;
      throw refused(
        `the new token could ${operation} ${JSON.stringify(pattern.key)} without the approval that this token needs: include the policy with that control_group`,
      );
    }
  }
}
