/**
 * The pattern of a rule: an exact path, a prefix (with a trailing `*`), or segments of which some are `+`. If several
 * patterns match a path, only one rule applies, in Vault's order of priority. An exact path wins over all others. Among
 * the others, a pattern loses if, by the first of these criteria in which the two differ:
 *
 * 1. its first `+` or its `*` comes earlier;
 * 2. it ends in `*`, the other does not;
 * 3. it has more `+` segments;
 * 4. it is shorter;
 * 5. it comes first in the alphabet.
 */

export interface PathPattern {
  /** The pattern as compiled: templates are replaced, a trailing `*` is kept. Rules with the same key are merged. */
  readonly key: string;
  /** The key without the `*`. */
  readonly literal: string;
  readonly kind: "exact" | "prefix" | "segments";
  readonly glob: boolean;
  /** Position of the first `+` or the `*`, in UTF-16 units. */
  readonly firstWildcard: number;
  /** Number of `+` segments. */
  readonly plusSegments: number;
}

export function parsePattern(key: string): PathPattern {
  // As in Vault: a segment that begins with + and continues is not a wildcard, but its pattern is not an exact path
  // either.
  const segments = key === "+" || key.startsWith("+/") || key.includes("/+");
  const glob = key.endsWith("*");
  const literal = glob ? key.slice(0, -1) : key;
  const plusSegments = segments ? literal.split("/").filter((segment) => segment === "+").length : 0;
  return {
    key,
    literal,
    kind: segments ? "segments" : glob ? "prefix" : "exact",
    glob,
    firstWildcard: segments ? key.indexOf("+") : literal.length,
    plusSegments,
  };
}

/** The criterion by which one of two patterns won, for explanations. */
export type Precedence = "exact" | "later-wildcard" | "no-glob" | "fewer-plus" | "longer" | "alphabet";

/** Positive if `a` wins over `b`. Neither is exact. */
export function comparePatterns(a: PathPattern, b: PathPattern): number {
  if (a.firstWildcard !== b.firstWildcard) return a.firstWildcard - b.firstWildcard;
  if (a.glob !== b.glob) return a.glob ? -1 : 1;
  if (a.plusSegments !== b.plusSegments) return b.plusSegments - a.plusSegments;
  if (a.literal.length !== b.literal.length) return a.literal.length - b.literal.length;
  return a.literal < b.literal ? -1 : a.literal > b.literal ? 1 : 0;
}

/** The reason why `winner` won over `loser`. */
export function precedenceOf(winner: PathPattern, loser: PathPattern): Precedence {
  if (winner.kind === "exact") return "exact";
  if (winner.firstWildcard !== loser.firstWildcard) return "later-wildcard";
  if (winner.glob !== loser.glob) return "no-glob";
  if (winner.plusSegments !== loser.plusSegments) return "fewer-plus";
  return winner.literal.length === loser.literal.length ? "alphabet" : "longer";
}

/** True if the pattern matches the whole of `path`. */
export function matchesPattern(pattern: PathPattern, path: string): boolean {
  if (pattern.kind === "exact") return path === pattern.literal;
  if (pattern.kind === "prefix") return path.startsWith(pattern.literal);
  const { literal, glob } = pattern;
  // Compares in place: a path can have thousands of segments, and be compared with thousands of patterns.
  let at = 0;
  for (let i = 0; i < literal.length; i++) {
    const isPlus = literal[i] === "+" && (i === 0 || literal[i - 1] === "/") && (literal[i + 1] ?? "/") === "/";
    if (isPlus) while (at < path.length && path[at] !== "/") at++;
    else if (literal[i] !== path[at++]) return false;
  }
  return glob || at === path.length;
}
