/**
 * Finishes the deletion of namespaces. The request marks the namespace as closing and disables all its mounts, in one
 * command. The mount sweep then revokes their leases, which include those of all tokens. This task waits for that,
 * deletes the remaining rows, and removes the namespace last, so the next leader repeats an interrupted sweep. One that the
 * trash keeps leaves the tree with all its rows.
 */
import type { Logger, Metrics } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { eachAtMost } from "../background/each-at-most.ts";
import { changesEpoch, MOUNTS_EPOCH, NAMESPACES_EPOCH } from "../common/epochs.ts";
import { enterNamespace, isWithin } from "../common/namespace.ts";
import { namespaceMetrics } from "./namespace-metrics.ts";
import type { NamespaceStore } from "./namespace-store.ts";
import type { TrashedNamespaces } from "./trashed-namespaces.ts";

const NAMESPACES_AT_A_TIME = 16;

export interface NamespaceSweeperParts {
  readonly namespaces: NamespaceStore;
  /** True if the transaction's namespace has disabled mounts that are not swept yet. */
  readonly hasMounts: (tx: Transaction) => boolean;
  readonly trashed: TrashedNamespaces;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

export function namespaceSweeper(parts: NamespaceSweeperParts): BackgroundTask {
  const { namespaces, hasMounts, trashed, logger } = parts;
  const metrics = namespaceMetrics(parts.metrics);
  return {
    name: "namespace-sweep",
    everyMs: 60_000,
    wakesOn: (event) => changesEpoch(event, NAMESPACES_EPOCH) || changesEpoch(event, MOUNTS_EPOCH),
    async run(store) {
      const emptied = await store.read((tx) => {
        const { size, closing } = namespaces.tree(tx, "read");
        metrics.all.set(size);
        metrics.closing.set(closing.length);
        // A sealed namespace is deleted together with its descendants, and they go first.
        const busy = closing.filter((namespace) => hasMounts(enterNamespace(tx, namespace)));
        return closing.filter((namespace) => !busy.some((other) => isWithin(other, namespace))).reverse();
      });
      for (let at = 0; at < emptied.length; at += NAMESPACES_AT_A_TIME) {
        const batch = emptied.slice(at, at + NAMESPACES_AT_A_TIME);
        const erased = await store.read((tx) => batch.filter(({ id }) => !trashed.has(tx, id)));
        await eachAtMost(batch.length, erased, ({ id }) => trashed.erase(store, id));
        await store.write((tx) => {
          for (const namespace of batch) namespaces.remove(tx, namespace);
          for (const { id } of erased) namespaces.forget(tx, id);
        });
        for (const { path, id } of batch) logger.info("deleted a namespace", { namespace: path, id });
      }
    },
    standBy() {
      metrics.all.set(0);
      metrics.closing.set(0);
    },
  };
}
