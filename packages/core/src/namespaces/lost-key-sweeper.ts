/**
 * Records that a namespace is sealed when no worker has its key, as after an outage of all nodes or a restore. Its
 * requests are refused before that too, but each makes its worker ask all members for the key.
 */
import type { Logger, Metrics } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { ownedBy, type SealableNamespace } from "../common/namespace.ts";
import { sealedNamespaces } from "./namespace-metrics.ts";
import type { NamespaceStore } from "./namespace-store.ts";
import type { VolatileSecrets } from "./volatile-secrets.ts";

interface LostKeySweeperParts {
  readonly namespaces: NamespaceStore;
  readonly secrets: VolatileSecrets;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

export function lostKeySweeper({ namespaces, secrets, logger, metrics }: LostKeySweeperParts): BackgroundTask {
  const sealed = sealedNamespaces(metrics);
  return {
    name: "namespace-keys",
    everyMs: 5_000,
    async run(store) {
      const { sealable, index } = await store.read((tx) => ({
        sealable: namespaces.tree(tx, "read").sealable,
        index: tx.appliedIndex,
      }));
      sealed.set(sealable.filter(({ seal }) => secrets.get(seal.keyId) === undefined).length);
      for (const namespace of sealable) {
        if (store.signal.aborted) return;
        const id = namespace.seal.keyId;
        if (id === "" || (await secrets.fetch({ id, index })) !== "lost") continue;
        if (await store.write((tx) => markSealed(namespaces, tx, namespace)))
          logger.warn("no node has the key of a namespace; unseal it with its key shares", {
            namespace: namespace.path,
          });
      }
    },
    standBy() {
      sealed.set(0);
    },
  };
}

/** Keeps the submitted shares: custodians may have begun to unseal the namespace. */
function markSealed(namespaces: NamespaceStore, tx: Transaction, namespace: SealableNamespace): boolean {
  const current = namespaces.tree(tx, "write").ownerOf(ownedBy(namespace));
  if (current?.seal?.keyId !== namespace.seal.keyId) return false;
  namespaces.put(tx, { ...current, seal: { ...current.seal, keyId: "" } });
  return true;
}
