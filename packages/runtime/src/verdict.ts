/**
 * The result of a check. Word the question so that "yes" is the good answer: it then needs proof, and whatever the check could
 * not look at makes it "unknown".
 */
export type Verdict =
  | { readonly answer: "yes" }
  | { readonly answer: "no" | "unknown"; readonly reasons: readonly string[] };

/** Returns "no" if anything speaks against the claim, "unknown" if there are only doubts, and otherwise "yes". */
export function verdictOf({
  against = [],
  doubts = [],
}: {
  readonly against?: readonly string[];
  readonly doubts?: readonly string[];
}): Verdict {
  if (against.length > 0) return { answer: "no", reasons: against };
  return doubts.length > 0 ? { answer: "unknown", reasons: doubts } : { answer: "yes" };
}
