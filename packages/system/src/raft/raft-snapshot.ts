/**
 * `sys/storage/raft/snapshot`: the whole state as a file. Restores are offline (ADR 12); the response to a restore
 * request says so.
 */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, type OperationDefinition } from "@strongroom/logical";
import { notingSave } from "./saved-snapshot.ts";

/** Accepts the file that Vault's clients send here, which may have gigabytes. */
const RESTORE = {
  summary: "Rejected: restores are offline.",
  handler: () => {
    throw invalid(
      "a snapshot is restored offline: stop the server and run " +
        "`strongroom operator raft snapshot restore -data-dir=DIRECTORY FILE` on an empty data directory",
    );
  },
} satisfies OperationDefinition;

export function raftSnapshotPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot",
    effect: "none",
    access: "policy",
    run: "effect",
    body: "ignored",
    operations: {
      read: {
        summary: "Save the state.",
        handler: async ({ request }) => {
          const body = notingSave(dependencies, await dependencies.cluster.snapshot(request.deadlineMs));
          return { kind: "stream", contentType: "application/octet-stream", body };
        },
      },
      update: RESTORE,
    },
    synopsis: "Save the state.",
    description:
      "An archive for Vault's tools with all rows as they are stored: names and values stay encrypted, so restoring it needs " +
      "the key shares that are valid when it is taken. It contains every write that was acknowledged before; writes continue meanwhile. " +
      "`strongroom operator raft snapshot restore` restores it into an empty data directory.",
  });
}

export function raftSnapshotForcePath(): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot-force",
    effect: "none",
    access: "policy",
    run: "effect",
    body: "ignored",
    operations: { update: RESTORE },
    synopsis: "Rejected: restores are offline.",
    description:
      "`strongroom operator raft snapshot restore` creates a new cluster from a snapshot, in an unused data directory. It is " +
      "unsealed with the key shares of the snapshot's time, so there is no seal check to skip.",
  });
}
