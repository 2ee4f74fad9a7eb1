/**
 * Completes the first unsealing of a restored cluster: creates a new cluster CA, so that no certificate of the old
 * cluster is valid, and the row with the address of its only node. The CA names its cluster, which shows whether this
 * was done; it is repeated until it has taken effect.
 */
import { type Barrier, decodeClusterRecord } from "@strongroom/barrier";
import {
  clusterOfCa,
  createClusterCa,
  encodeNodeRecord,
  type NodeRecord,
  nodeKey,
  signSuccessionNotice,
  type WorkerStore,
} from "@strongroom/cluster";
import { keepSuccessionNotice } from "@strongroom/core";
import { type Clock, type Entropy, present, toUuid } from "@strongroom/runtime";
import { EPOCH_KEY, KEYRING_KEY, RECOVERED_KEY, runTransaction, type Transaction } from "@strongroom/storage";
import { isOwnCa } from "../wiring/cluster-ca.ts";

export interface RestoredClusterParts {
  readonly store: WorkerStore;
  readonly barrier: Barrier;
  readonly self: NodeRecord;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

/** A node that was just started must first be elected. */
const COMMIT_TIMEOUT_MS = 30_000;

/** Call it on an unsealed node; the caller then refreshes the keyring. A CA that is committed already stays. */
export async function foundRestoredCluster(parts: RestoredClusterParts): Promise<void> {
  const { store, barrier, self, clock, entropy } = parts;
  const clusterCa = createClusterCa({ clusterId: toUuid(barrier.clusterId), entropy });
  try {
    await runTransaction(
      store,
      (tx) => {
        const { value: keyringRecord } = present(tx.get(KEYRING_KEY), "a cluster that is open has a keyring");
        // After a crash, the barrier may have been opened before the log was applied again.
        if (isOwnCa(barrier, barrier.clusterCaCertificateOf(keyringRecord))) return;
        noteSuccession(tx, barrier);
        tx.put(KEYRING_KEY, 0, barrier.renewClusterCa({ keyringRecord, clusterCa }));
        tx.put(nodeKey(store.nodeId), 0, encodeNodeRecord(self));
        tx.put(EPOCH_KEY, 0, new Uint8Array(0));
      },
      { mode: "write", deadlineMs: clock.monotonicMs() + COMMIT_TIMEOUT_MS },
    );
  } finally {
    clusterCa.privateKeyPkcs8.fill(0);
  }
}

/** This is the last moment at which a recovered cluster has the key of the old CA. */
function noteSuccession(tx: Transaction, barrier: Barrier): void {
  const recovered = tx.get(RECOVERED_KEY);
  if (recovered === undefined) return;
  const { certificateDer, privateKeyPkcs8 } = barrier.clusterCa();
  using key = privateKeyPkcs8;
  // A survivor that was restored and never unsealed has the CA of its original, which may still serve.
  if (clusterOfCa(certificateDer) !== toUuid(decodeClusterRecord(recovered.value).clusterId)) return;
  const notice = signSuccessionNotice({ certificateDer, privateKeyPkcs8: key.expose() }, toUuid(barrier.clusterId));
  keepSuccessionNotice(tx, barrier, notice);
}
