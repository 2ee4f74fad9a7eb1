/** Finds rules that no request can match. They are valid but have no effect, so they cause a warning. */
import type { PathRule, Policy } from "./policy.ts";

const MOST = 10;

/** One sentence with the line for each such rule; at most ten. */
export function deadRuleWarnings({ rules }: Policy): readonly string[] {
  const found = rules.flatMap((rule) => {
    const problem = problemOf(rule);
    return problem === undefined ? [] : [`line ${rule.at.line}: path ${JSON.stringify(rule.pattern)} ${problem}`];
  });
  const more = found.length - MOST;
  return more > 0 ? [...found.slice(0, MOST), `${more} more rules match no request`] : found;
}

export function isDeadRule(rule: PathRule): boolean {
  return problemOf(rule) !== undefined;
}

function problemOf({ pattern }: PathRule): string | undefined {
  if (pattern.startsWith("v1/")) {
    return `matches no request, unless an engine is mounted at v1/: the API's prefix /v1/ is not part of a policy's path`;
  }
  if (pattern.slice(0, -1).includes("*")) {
    return "matches only paths that contain an asterisk: * is a wildcard only at the end, + matches one segment";
  }
  if (/^\/|\/\/|(?:^|\/)\.\.?(?:\/|$)/.test(pattern)) {
    return "matches no request: paths with an empty segment, . or .. are refused";
  }
  return undefined;
}
