/** Compares two ACLs with shares inside a folder. The folder may have another path for the second. */
import type { Pacer } from "@strongroom/logical";
import { allGrant, type CompiledAcl, type SHARED_OPERATIONS } from "./acl.ts";
import { Patterns } from "./common-paths.ts";
import { weakenings } from "./conditions.ts";
import { parsePattern } from "./path-pattern.ts";

export type SharedOperation = (typeof SHARED_OPERATIONS)[number];

export interface Gain {
  /** A path within the pattern. It may have wildcards. */
  readonly path: string;
  readonly operation: SharedOperation;
  /** True if the earlier ACL allows the same with an approval. */
  readonly wasGated: boolean;
}

interface Extent {
  /** An exact path or a prefix with `*`, from the namespace of the policies. */
  readonly pattern: string;
  readonly operations: readonly SharedOperation[];
  /** The prefix that the paths have for the later ACL. */
  readonly movedTo?: string;
}

/** Returns the requests that `after` allows, and that `before` refuses or allows under stricter conditions. */
export async function gainsWithin(
  { before, after }: { readonly before: CompiledAcl; readonly after: CompiledAcl },
  { pattern, operations, movedTo }: Extent,
  pacer: Pacer,
): Promise<readonly Gain[]> {
  if (before.root) return [];
  const scope = parsePattern(pattern);
  const gains: Gain[] = [];
  const judge = (path: string, operation: SharedOperation): void => {
    const now = (movedTo ?? scope.literal) + path.slice(scope.literal.length);
    const rules = {
      before: before.deciding({ path, operation }, ""),
      after: after.deciding({ path: now, operation }, ""),
    };
    if (!allGrant(rules.after, operation)) return;
    const lifted = allGrant(rules.before, operation) ? weakenings([operation], () => rules) : undefined;
    if (lifted?.length !== 0)
      gains.push({
        path,
        operation,
        wasGated: lifted?.every(({ condition }) => condition === "control_group") ?? false,
      });
  };
  const isListing = (operation: SharedOperation): boolean => operation === "list" || operation === "scan";
  for (const operation of operations.filter(isListing)) judge(scope.literal, operation);
  const patterns = [before, after]
    .flatMap((acl) => [...acl.allRules, ...acl.narrowingRules])
    .map((rule) => rule.pattern);
  await new Patterns([scope, ...patterns]).visit<void>([scope], pacer, (path) => {
    for (const operation of operations) judge(isListing(operation) ? path.replace(/\/?$/, "/") : path, operation);
  });
  return gains;
}
