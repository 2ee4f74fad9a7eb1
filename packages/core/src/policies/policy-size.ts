/** The size of a token's policies. They are parsed and compiled without a pause, and then kept in memory. */
import { CompiledAcl, type Policy } from "@strongroom/policy";
import type { Namespace } from "../common/namespace.ts";

const TENANT_TEXT_MIB = 4;
/** A cached value counts once, and once more for each of these that it has. */
const WEIGHT = { rules: 100, characters: 64 * 1024 };

/** Stands for policies that are too large, and grants nothing. */
export const OVERSIZED_ACL: CompiledAcl = new CompiledAcl([]);
export const OVERSIZED_MESSAGE: string = `permission denied: the policies of a token in a namespace may have at most ${TENANT_TEXT_MIB} MiB of text in all`;

/** True if policies of this total length are too much for one token. Only an operator writes those of the root namespace. */
export function isOversized(home: Namespace, characters: number): boolean {
  return home.parent !== undefined && characters > TENANT_TEXT_MIB * 1024 * 1024;
}

export function weightOfPolicies(policies: readonly Policy[]): number {
  const parts = policies.reduce(
    (sum, { rules, text }) => sum + rules.length / WEIGHT.rules + text.length / WEIGHT.characters,
    0,
  );
  return 1 + Math.floor(parts);
}

/** An ACL keeps its policies alive, and templates can make its patterns longer than theirs. */
export function weightOfAcl({ rules }: CompiledAcl, policies: readonly Policy[]): number {
  const characters = rules.reduce((sum, { pattern }) => sum + pattern.key.length, 0);
  return weightOfPolicies(policies) + Math.floor(characters / WEIGHT.characters);
}
