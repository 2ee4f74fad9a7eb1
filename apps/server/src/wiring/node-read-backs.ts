/** Lets any worker of any member ask the leader's background work what it has read back. */
import type { ClusterClient } from "@strongroom/cluster";
import type { BackupHost, Restorable } from "@strongroom/core";
import { fromUtf8, utf8 } from "@strongroom/runtime";

const METHOD = "backups.restorable";
const CALL = { timeoutMs: 2_000 } as const;

export function nodeReadBacks(cluster: Pick<ClusterClient, "call" | "serve">): NonNullable<BackupHost["readBacks"]> {
  return {
    serve(own) {
      // A caller without a node id is not a member yet.
      cluster.serve(METHOD, async (payload, { nodeId }) =>
        utf8(JSON.stringify(nodeId === undefined ? null : own(fromUtf8(payload)))),
      );
    },
    ask: (nodeId, name) =>
      cluster.call(nodeId, METHOD, utf8(name), CALL).then(
        (reply) => (JSON.parse(fromUtf8(reply)) as Restorable | null) ?? undefined,
        () => undefined,
      ),
  };
}
