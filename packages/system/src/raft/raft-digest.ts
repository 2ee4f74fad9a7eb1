/** `sys/storage/raft/digest`: a digest of this node's whole state, to compare with other nodes'. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

export function raftDigestPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/digest",
    access: "policy",
    run: "effect",
    operations: {
      read: {
        summary: "Show the digest of this node's state.",
        handler: async () => {
          const { index, sha256 } = await dependencies.cluster.digest();
          return { kind: "data", data: { index, sha256 } };
        },
      },
    },
    synopsis: "The digest of this node's state.",
    description:
      "index is the last applied log entry. If two nodes return different digests for the same index, one of them is damaged.",
  });
}
