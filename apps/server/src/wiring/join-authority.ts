/**
 * Admits nodes on behalf of an unsealed node: implements the join service's interface with the store, the barrier and
 * the membership.
 */
import { decodeJoinTokenRow, type JoinAuthority, signNodeCertificate } from "@strongroom/cluster";
import type { Core } from "@strongroom/core";
import { StrongroomError, toUuid } from "@strongroom/runtime";
import { runTransaction, type Transaction } from "@strongroom/storage";
import type { NodeClusterViewParts } from "./node-cluster-view.ts";
import type { NodeDirectory } from "./node-directory.ts";

export interface JoinAuthorityParts
  extends Pick<NodeClusterViewParts, "store" | "barrier" | "manager" | "clock" | "entropy"> {
  readonly core: Core;
  readonly nodes: NodeDirectory;
}

/** A joining node waits no longer than this for its response either. */
const STEP_TIMEOUT_MS = 10_000;

/** A row that this version cannot read, because a newer one wrote it. */
class UnreadableTokenError extends StrongroomError {
  readonly code = "join_refused";
}

export function joinAuthority(parts: JoinAuthorityParts): JoinAuthority {
  const { core, store, barrier, manager, nodes, clock, entropy } = parts;
  const deadline = () => ({ deadlineMs: clock.monotonicMs() + STEP_TIMEOUT_MS });
  return {
    get sealed() {
      return barrier.sealed;
    },
    logTimeMs: () => store.logTimeMs(),
    hashToken: (idAndSecret) => barrier.hashTokenId(idAndSecret),
    async readTokenRow(key) {
      const read = (tx: Transaction) => {
        const stored = tx.get(key);
        if (stored === undefined || core.hasJoinEnded(tx, key)) return undefined;
        const row = decodeJoinTokenRow(stored.value);
        if (row === undefined)
          throw new UnreadableTokenError("the join token was created by a newer version; create one on this node");
        return { row, revision: stored.revision };
      };
      return (await runTransaction(store, read, { mode: "read", ...deadline() })).result;
    },
    addLearner: (nodeId, record, draft) => manager.addLearner(nodeId, record, draft, deadline()),
    removeUnreached: (nodeId, draft) => manager.removeUnreached(nodeId, draft, deadline()),
    signCertificate(nodeId, publicKeySpki) {
      const ca = barrier.clusterCa();
      try {
        return signNodeCertificate(
          { certificateDer: ca.certificateDer, privateKeyPkcs8: ca.privateKeyPkcs8.expose() },
          { clusterId: toUuid(barrier.clusterId), nodeId, publicKeySpki, entropy },
        );
      } finally {
        ca.privateKeyPkcs8.wipe();
      }
    },
    async cluster() {
      const ca = barrier.clusterCa();
      ca.privateKeyPkcs8.wipe();
      return { clusterId: toUuid(barrier.clusterId), caCertificateDer: ca.certificateDer, members: nodes.nodes };
    },
  };
}
