/** What shares give. It follows from the present state alone, so the order of the steps that led there cannot matter. */

import type { Capability, Rule } from "./policy.ts";
import type { State } from "./state.ts";

const WRITES: readonly Capability[] = ["create", "update", "patch", "delete"];

/** `holders` are the names of a token's policies and groups, and the IDs of its entity. */
export function sharedRules({ shares, nowMs }: State, holders: readonly string[]): readonly Rule[] {
  const rules = shares.flatMap(({ folder, role, holder, endMs }): Rule[] => {
    if (role === "approver")
      return [
        { pattern: `secret/data/${folder}*`, capabilities: [], gate: { approvers: holder, capabilities: WRITES } },
      ];
    if (endMs <= nowMs || !holders.includes(holder)) return [];
    const capabilities: readonly Capability[] = ["read", "list", ...(role === "editor" ? WRITES : [])];
    const above = ["", ...[...folder.matchAll(/\//g)].map(({ index }) => folder.slice(0, index + 1))];
    return [
      ...["data", "metadata"].map((section) => ({ pattern: `secret/${section}/${folder}*`, capabilities })),
      ...above.map((each) => ({ pattern: `secret/metadata/${each}`, capabilities: ["list" as const] })),
    ];
  });
  return rules.map((rule) => ({ ...rule, adds: true }));
}
