import { useNamespace } from "../../api/location.ts";
import { useRead } from "../../api/queries.ts";
import { useSession } from "../../session/store.ts";

type Rules = Readonly<Record<string, { readonly capabilities: readonly string[] }>>;

/**
 * Returns a test of whether any of the token's rules grants something on a pattern such as `database/creds/{name}`, or
 * undefined until the rules are known. It decides only what is offered, and offers all if the rules cannot be read.
 */
export function useReach(): ((pattern: string) => boolean) | undefined {
  const { data, isPending } = useRead<{ root: boolean; exact_paths: Rules; glob_paths: Rules }>(
    "sys/internal/ui/resultant-acl",
  );
  // Rules begin at the token's namespace.
  const isHome = useNamespace() === useSession()?.namespace;
  if (isPending) return undefined;
  if (data === undefined || data.root || !isHome) return () => true;
  const granting = (rules: Rules): string[] =>
    Object.keys(rules).filter((path) => !rules[path]?.capabilities.includes("deny"));
  const prefixes = granting(data.glob_paths).map((path) => (path.includes("+") ? path : `${path}*`));
  const rules = [...granting(data.exact_paths), ...prefixes];
  return (pattern) => rules.some((rule) => overlaps(rule, pattern));
}

function overlaps(rule: string, pattern: string): boolean {
  const [wanted, segments] = [pattern.split("/"), rule.split("/")];
  const meets = (segment: string, index: number): boolean => {
    const other = wanted[index];
    if (other === undefined) return segment === "" || pattern.endsWith("}");
    if (other.startsWith("{") || segment === "+") return true;
    return segment.endsWith("*") ? other.startsWith(segment.slice(0, -1)) : segment === other;
  };
  return segments.every(meets) && (rule.endsWith("*") || segments.length >= wanted.length);
}
