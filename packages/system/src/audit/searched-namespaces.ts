/** Finds the namespaces in which the path of a search may select some secrets, but not all. */
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Review } from "../access/review.ts";

export interface SearchScope extends Pick<Review, "tx" | "pacer"> {
  readonly services: Pick<CoreServices, "identities" | "mounts" | "namespaces">;
}

export interface SearchedNamespace {
  readonly namespace: Namespace;
  /** The path from the request's namespace to this one. */
  readonly prefix: string;
  /** False if the search selects nothing in a folder of this namespace. */
  readonly mayReach: (folder: string) => boolean;
}

export async function* searchedNamespaces(
  { services, tx, pacer }: SearchScope,
  within: Namespace,
  path: string,
): AsyncGenerator<SearchedNamespace> {
  if (path === "") return;
  const [start = "", ...rest] = (path.endsWith("/") ? `${path}*` : path).split("*");
  const tree = services.namespaces.tree(tx, "read");
  const { namespace: first } = tree.resolve(within, start);
  for (const namespace of [first, ...(rest.length > 0 ? tree.descendants(first) : [])]) {
    await pacer.step();
    const prefix = namespace.path.slice(within.path.length);
    const mayReach = (folder: string): boolean =>
      start.startsWith(prefix + folder) || (rest.length > 0 && (prefix + folder).startsWith(start));
    const isWhole = rest.length > 0 && rest.join("") === "" && prefix.startsWith(start);
    if (!namespace.closing && !isWhole && mayReach("")) yield { namespace, prefix, mayReach };
  }
}
