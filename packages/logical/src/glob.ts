import { Budget } from "@strongroom/runtime";
import { invalid } from "./errors.ts";

const MATCH_LIMITS = { steps: 1_000_000, bytes: 64 * 1024 * 1024 };

/** True if `text` matches `pattern`, in which `*` stands for any text. Never backtracks: each part takes its first place. */
export function matchesGlob(pattern: string, text: string): boolean {
  const firstStar = pattern.indexOf("*");
  if (firstStar < 0) return text === pattern;
  const lastStar = pattern.lastIndexOf("*");
  const last = pattern.slice(lastStar + 1);
  if (!text.startsWith(pattern.slice(0, firstStar)) || !text.endsWith(last)) return false;
  let at = firstStar;
  for (let start = firstStar + 1; start < lastStar; start++) {
    if (pattern[start] === "*") continue;
    const end = pattern.indexOf("*", start);
    const found = text.indexOf(pattern.slice(start, end), at);
    if (found < 0) return false;
    at = found + end - start;
    start = end;
  }
  return text.length - last.length >= at;
}

/**
 * Call this before comparing each of `texts` with each of `patterns`. Throws `LogicalError` if the lists are so long
 * that this would stall the worker. Entries without a wildcard belong in a set, which needs no such limit.
 */
export function checkMatchCost(patterns: readonly unknown[], texts: readonly unknown[]): void {
  const characters = (list: readonly unknown[]): number =>
    list.reduce<number>((sum, item) => sum + (typeof item === "string" ? item.length : 0), 0);
  const refuse = (reason: string): Error =>
    invalid(`cannot compare ${texts.length} values with ${patterns.length} of the role: ${reason}`);
  new Budget(MATCH_LIMITS, refuse).spend(
    patterns.length * texts.length,
    patterns.length * characters(texts) + texts.length * characters(patterns),
  );
}
