/** Finds paths that stand for everything that patterns have in common, so that two ACLs can be compared on a few paths. */
import { matchesPattern, type PathPattern, parsePattern } from "./path-pattern.ts";
import type { PathRule } from "./policy.ts";

/**
 * Returns the most general paths that both patterns match, shortest first, with at most `maxDepth` segments unless the
 * patterns need more. The characters `+` and `*` stand for names that no pattern spells out.
 */
export function commonPaths(a: PathPattern, b: PathPattern, maxDepth: number): readonly string[] {
  const [first, second] = [a.literal.split("/"), b.literal.split("/")];
  const least = Math.max(first.length, second.length);
  const paths: string[] = [];
  for (let depth = least; depth === least || (a.glob && b.glob && depth <= maxDepth); depth++) {
    const segments = Array.from({ length: depth }, (_, i) => {
      const [one, other] = [segmentAt(a, first, i), segmentAt(b, second, i)];
      if (one.isExact || other.isExact) return one.isExact ? one.text : other.text;
      return one.text.length >= other.text.length ? one.text : other.text;
    });
    const path = segments.join("/");
    if (!matchesPattern(a, path) || !matchesPattern(b, path)) break;
    paths.push(path);
  }
  return paths;
}

/** The pattern that a rule has for some identity: each segment with a template matches any name. */
export function widestPattern({ template }: PathRule): PathPattern {
  const segments = template
    .map((part) => (typeof part === "string" ? part : "\0"))
    .join("")
    .split("/");
  const widen = (segment: string, i: number): string => {
    if (!segment.includes("\0")) return segment;
    return i === segments.length - 1 && segment.endsWith("*") ? "*" : "+";
  };
  return parsePattern(segments.map(widen).join("/"));
}

function segmentAt(
  { kind, glob }: PathPattern,
  segments: readonly string[],
  index: number,
): { readonly text: string; readonly isExact: boolean } {
  const text = segments[index];
  if (text === undefined) return { text: "*", isExact: false };
  if (kind === "segments" && text === "+") return { text, isExact: false };
  return glob && index === segments.length - 1 ? { text: `${text}*`, isExact: false } : { text, isExact: true };
}
