/** The links and webhooks in a review of access. They act without a token, within the policies of their owners. */
import type { Standing } from "@strongroom/core/standing";
import type { Operation } from "@strongroom/logical";
import { type AclChange, commonPath, type PathPattern, parsePattern } from "@strongroom/policy";

/** Returns the parts of a path or pattern of its namespace that a link or webhook uses with a capability. */
function usedParts({ uses }: Standing, pattern: PathPattern, capability: string): string[] {
  return uses
    .filter(({ capabilities }) => capabilities.some((each) => each === capability))
    .flatMap((use) => commonPath(pattern, patternOf(use)) ?? []);
}

/** Returns the parts that it reaches. A part with wildcards counts whatever its policies allow there. */
export function reachedParts(standing: Standing, path: string, operation: Operation): string[] {
  return usedParts(standing, parsePattern(path), operation).filter(
    (part) => hasWildcards(part) || standing.permission(part, operation) === "always",
  );
}

export function hasWildcards(path: string): boolean {
  return parsePattern(path).kind !== "exact";
}

/** Narrows the changes of one of its sets of policies to what it uses. `prefix` leads from that set's namespace to its own. */
export function usedChanges({ uses }: Standing, prefix: string, changes: readonly AclChange[]): AclChange[] {
  return changes.flatMap((change) =>
    uses.flatMap((use) => {
      const path = commonPath(
        parsePattern(
          change.path
            .split("/")
            .map((segment, i, { length }) => (i < length - 1 && segment.endsWith("*") ? "+" : segment))
            .join("/"),
        ),
        patternOf({ ...use, path: prefix + use.path }),
      );
      const isUsed = (capability: string): boolean => use.capabilities.some((each) => each === capability);
      const [gained, lost] = [change.gained.filter(isUsed), change.lost.filter(isUsed)];
      const differs = gained.length > 0 || lost.length > 0 || change.conditionsChanged;
      return path !== undefined && differs ? [{ ...change, path, gained, lost }] : [];
    }),
  );
}

function patternOf({ path, isFolder }: Standing["uses"][number]): PathPattern {
  return parsePattern(isFolder ? `${path}*` : path);
}
