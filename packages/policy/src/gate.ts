/** The gate of a rule, `control_group`: the approvals that a request needs before it runs. */
import type { Capability, Factor, Gate } from "./policy.ts";

/** Combines the gates of rules for one capability: all factors, and the shortest time. Undefined if none applies. */
export function gateOf(
  rules: readonly { readonly gates: readonly Gate[] | undefined }[],
  capability: Capability,
): Gate | undefined {
  const factors = new Map<string, Factor>();
  let ttlSeconds = Number.POSITIVE_INFINITY;
  for (const gate of rules.flatMap(({ gates }) => gates ?? [])) {
    for (const { capabilities, ...factor } of gate.factors) {
      if (capabilities?.includes(capability) === false) continue;
      factors.set(JSON.stringify(factor), factor);
      ttlSeconds = Math.min(ttlSeconds, gate.ttlSeconds);
    }
  }
  return factors.size === 0 ? undefined : { ttlSeconds, factors: [...factors.values()] };
}

/** Combines gates that `gateOf` has returned. */
export function joinedGate(gates: readonly (Gate | undefined)[]): Gate | undefined {
  return gateOf([{ gates: gates.filter((gate) => gate !== undefined) }], "update");
}

/** True if the approvals for `gate` include those for `other`. */
export function includesGate(gate: Gate | undefined, other: Gate): boolean {
  return joinedGate([gate, other])?.factors.length === gate?.factors.length;
}

/** Returns a text such as `2 approvals from the group "security" and 1 approval from the group "dba" or "ops"`. */
export function describeFactors(factors: readonly Factor[], { areNamed }: { readonly areNamed?: true } = {}): string {
  return factors
    .map(({ approvals, groupNames, groupIds, entityIds, name }) => {
      const count = `${approvals} approval${approvals === 1 ? "" : "s"}`;
      // A protected folder knows its approvers by their IDs, which tell a person nothing.
      if (entityIds !== undefined && !areNamed) return `${count}, like all ${name}`;
      const groups = [...groupNames, ...groupIds].map((group) => JSON.stringify(group)).join(" or ");
      const all = [
        ...(entityIds ?? []).map((entity) => JSON.stringify(entity)),
        ...(groups ? [`the group ${groups}`] : []),
      ];
      return `${count} from ${all.join(" or ")}`;
    })
    .join(" and ");
}
