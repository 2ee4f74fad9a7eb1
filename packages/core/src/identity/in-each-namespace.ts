/** Repeats the background work of the identity store for each unsealed namespace that has identity rows. */
import { scopeKey } from "@strongroom/barrier";
import { asError } from "@strongroom/runtime";
import { LeadershipLostError, prefixRange } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { ROOT_NAMESPACE } from "../common/namespace.ts";
import { scopesOf } from "../common/system-scope.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";

export function inEachNamespace(namespaces: NamespaceStore, keys: NamespaceKeys, task: BackgroundTask): BackgroundTask {
  return {
    name: task.name,
    everyMs: task.everyMs,
    async run(store) {
      const { all } = await store.read((tx) => namespaces.tree(tx, "read"));
      const stores = all
        .filter((namespace) => !namespace.closing && keys.isOpen(namespace))
        .map((namespace) => ({ namespace, range: prefixRange(scopeKey(scopesOf(namespace).identity)) }));
      const filled = await store.filled(stores.map(({ range }) => range));
      const used = stores.filter(({ range }) => filled.has(range)).map(({ namespace }) => namespace);
      let failure: Error | undefined;
      for (const namespace of [ROOT_NAMESPACE, ...used]) {
        try {
          await task.run(store.in(namespace));
        } catch (thrown) {
          if (thrown instanceof LeadershipLostError || store.signal.aborted) throw thrown;
          // A failure in one namespace does not stop the others.
          failure ??= asError(thrown);
        }
      }
      if (failure !== undefined) throw failure;
    },
  };
}
