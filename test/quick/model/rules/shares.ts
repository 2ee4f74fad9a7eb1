/** What shares give. It follows from the present state alone, so the order of the steps that led there cannot matter. */

import type { Capability, Rule } from "./policy.ts";
import type { Share, State } from "./state.ts";

const WRITES: readonly Capability[] = ["create", "update", "patch", "delete"];

/** `holders` are the names of a token's policies and groups, and the IDs of its entity. */
export function sharedRules({ shares, nowMs }: State, holders: readonly string[]): readonly Rule[] {
  const rules = shares.flatMap(({ folder, role, holder, endMs }): Rule[] => {
    if (role === "approver" || endMs <= nowMs || !holders.includes(holder)) return [];
    const capabilities: readonly Capability[] = ["read", "list", ...(role === "editor" ? WRITES : [])];
    const above = ["", ...[...folder.matchAll(/\//g)].map(({ index }) => folder.slice(0, index + 1))];
    return [
      ...(role === "proposer" ? proposals(shares, folder) : [{ pattern: `secret/data/${folder}*`, capabilities }]),
      { pattern: `secret/metadata/${folder}*`, capabilities },
      { pattern: `secret/subkeys/${folder}*`, capabilities: ["read"] },
      ...above.map((each) => ({ pattern: `secret/metadata/${each}`, capabilities: ["list" as const] })),
    ];
  });
  return rules.map((rule) => ({ ...rule, adds: true }));
}

/** True if a protection holds the capability, whoever asks for it and whatever allows it. */
export function isProtected({ shares }: State, capability: Capability, path: string): boolean {
  const protects = ({ role, folder }: Share): boolean =>
    role === "approver" && path.startsWith(`secret/data/${folder}`);
  return WRITES.includes(capability) && shares.some(protects);
}

/** A proposer writes only where its folder and a protected one overlap, and only with that approval. */
function proposals(shares: readonly Share[], own: string): readonly Rule[] {
  return shares
    .filter(({ role, folder }) => role === "approver" && (own.startsWith(folder) || folder.startsWith(own)))
    .map(({ folder, holder }) => ({
      pattern: `secret/data/${folder.length > own.length ? folder : own}*`,
      capabilities: WRITES,
      gate: { approvers: holder, capabilities: WRITES },
    }));
}
