/** Ends the hold of a restored cluster, which becomes the successor of the original or a test copy of it. */
import { isTestCopy } from "@strongroom/core/background";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { publishSuccessionNotices } from "@strongroom/core/node";
import { refused } from "@strongroom/logical";
import {
  clusterVersionOf,
  encodeRelease,
  HOLD_KEY,
  RELEASE_KEY,
  type Release,
  type Transaction,
  VERSION_OF,
} from "@strongroom/storage";
import { findRestore, writeRestore } from "../common/restore-row.ts";

type Services = Pick<CoreServices, "dependencies" | "namespaceKeys" | "schedules">;

/** It has a path of its own, because a server that ignored a field would release the copy as the successor. */
export function holdCopyPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold/copy",
    effect: "session",
    access: "sudo",
    operations: {
      update: {
        summary: "Release the hold, and make the cluster a test copy for good.",
        handler(context) {
          release(services, context, "copy");
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Release a restored cluster as a test copy.",
    description:
      "Its backup schedules are deleted. It runs no job that reaches another system, and the leases that it has inherited end " +
      "without a revocation.",
  });
}

/** Does nothing if the cluster has that role already. Throws `LogicalError` if it cannot get it. */
export function release(
  services: Services,
  { transaction: tx, nowMs }: { readonly transaction: Transaction; readonly nowMs: number },
  role: Release["role"],
): void {
  const restore = findRestore(services, tx);
  if (role === "successor" && isTestCopy(tx)) {
    throw refused(
      "this is a test copy, which has dropped the original's jobs and leases and cannot take its place: " +
        "release it as a copy, or restore the original's backups",
    );
  }
  if (!restore?.isHeld) {
    if (role === "successor" || isTestCopy(tx)) return;
    throw refused("this cluster is not on hold, so it cannot become a test copy: restore a backup to make one");
  }
  if (role === "copy") dropSchedules(services, tx);
  else {
    publishSuccessionNotices(tx, services.dependencies.barrier);
    services.schedules.setRole(tx, "successor", services.dependencies.store.presentMs());
  }
  // The list takes over the times of the hold, for later reconciliations.
  writeRestore(services, tx, restore);
  const inheritedUntilMs = Math.max(restore.list.snapshotMs, restore.list.restoredMs);
  tx.put(RELEASE_KEY, 0, encodeRelease({ role, inheritedUntilMs, releasedMs: Math.floor(nowMs) }));
  tx.delete(HOLD_KEY);
}

function dropSchedules({ schedules }: Services, tx: Transaction): void {
  if (clusterVersionOf(tx) < VERSION_OF.testCopy) throw refused("a test copy needs all members to be upgraded");
  for (const name of schedules.names(tx)) schedules.delete(tx, name);
}
