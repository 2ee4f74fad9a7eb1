/** Finds the namespaces in which the path of a search may select some secrets, but not all. */

import type { Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { fixedStart, isExactPath } from "@strongroom/runtime/typed-path";
import type { Review } from "../access/review.ts";

export interface SearchScope extends Pick<Review, "tx" | "pacer"> {
  readonly services: Pick<CoreServices, "identities" | "mounts" | "namespaces">;
}

export interface SearchedNamespace {
  readonly namespace: Namespace;
  /** The path from the request's namespace to this one. */
  readonly prefix: string;
  /** The patterns that reach into it. */
  readonly patterns: readonly string[];
  /** False if the search selects nothing in a folder of this namespace. */
  readonly mayReach: (folder: string) => boolean;
}

export async function* searchedNamespaces(
  { services, tx, pacer }: SearchScope,
  within: Namespace,
  all: readonly string[],
): AsyncGenerator<SearchedNamespace> {
  const tree = services.namespaces.tree(tx, "read");
  const candidates = all
    .filter((pattern) => pattern !== "")
    .flatMap((pattern) => {
      const { namespace: first } = tree.resolve(within, fixedStart(pattern));
      return [first, ...(isExactPath(pattern) ? [] : tree.descendants(first))];
    });
  for (const namespace of new Set(candidates)) {
    await pacer.step();
    const prefix = namespace.path.slice(within.path.length);
    const patterns = all.filter((pattern) => reaches(pattern, prefix));
    if (namespace.closing || patterns.length === 0 || patterns.some((pattern) => coversAll(pattern, prefix))) continue;
    const mayReach = (folder: string): boolean => patterns.some((pattern) => reaches(pattern, prefix + folder));
    yield { namespace, prefix, patterns, mayReach };
  }
}

function reaches(pattern: string, folder: string): boolean {
  const start = fixedStart(pattern);
  return start.startsWith(folder) || (!isExactPath(pattern) && folder.startsWith(start));
}

function coversAll(pattern: string, folder: string): boolean {
  const start = fixedStart(pattern);
  return !isExactPath(pattern) && /^\**$/.test(pattern.slice(start.length)) && folder.startsWith(start);
}
