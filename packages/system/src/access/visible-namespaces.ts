/** The namespaces whose audit records a request may see. */
import type { Namespace } from "@strongroom/core/common";
import type { NamespaceStore, NamespaceTree } from "@strongroom/core/namespaces";

/**
 * Returns a function that lists the ids of `namespace` and of those that are below it at the time of the call. It
 * returns undefined for the root namespace, which sees all records.
 */
export function visibleNamespaces(store: NamespaceStore, namespace: Namespace): () => readonly string[] | undefined {
  let known: { readonly tree: NamespaceTree; readonly ids: readonly string[] } | undefined;
  return () => {
    if (namespace.parent === undefined) return undefined;
    const tree = store.latest;
    if (known?.tree !== tree) {
      // A later namespace with the same path belongs to another tenant.
      const below = tree.at(namespace.path)?.id === namespace.id ? tree.descendants(namespace) : [];
      known = { tree, ids: [namespace, ...below].map(({ id }) => id) };
    }
    return known.ids;
  };
}
