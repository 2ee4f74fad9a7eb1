/** Finds rules whose limits on parameters restrict less than their author must expect. */
import type { Target } from "@strongroom/core/endpoint";
import type { PathRule, Policy } from "@strongroom/policy";

const MAX_WARNINGS = 10;
const WITH_PARAMETERS = ["read", "create", "update", "patch"] as const;
const KV_PARAMETERS: ReadonlySet<string> = new Set(["*", "data", "options", "version"]);

/** One sentence for each such rule. `targetOf` finds the endpoint of a rule's pattern. */
export function parameterWarnings(
  { rules }: Policy,
  targetOf: (pattern: string) => Target | undefined,
): readonly string[] {
  const warnings: string[] = [];
  for (const rule of rules) {
    const problem = problemOf(rule, targetOf);
    if (problem === undefined) continue;
    if (warnings.push(`line ${rule.at.line}: path ${JSON.stringify(rule.pattern)} ${problem}`) === MAX_WARNINGS) break;
  }
  return warnings;
}

function problemOf(rule: PathRule, targetOf: (pattern: string) => Target | undefined): string | undefined {
  const { capabilities, allowedParameters = [], deniedParameters = [] } = rule;
  const limited = [...deniedParameters, ...[...allowedParameters].filter(([, values]) => values.length > 0)];
  if (limited.length === 0 || capabilities.has("deny")) return undefined;
  if (capabilities.size > 0 && !WITH_PARAMETERS.some((name) => capabilities.has(name)))
    return `does not restrict ${[...capabilities].join(", ")}: parameters count only for ${WITH_PARAMETERS.join(", ")}`;
  const target = targetOf(rule.pattern);
  const isKvData =
    target?.kind === "engine" && target.mount.type === "kv" && target.match?.route.pattern === "data/*path";
  for (const [name] of limited) {
    const start = `does not restrict ${JSON.stringify(name)}`;
    if (isKvData && !KV_PARAMETERS.has(name)) return `${start}: the keys of a secret with versions are no parameters`;
    if (target?.match?.captures.has(name)) return `${start} in the path: write a rule for each path instead`;
  }
  return undefined;
}
