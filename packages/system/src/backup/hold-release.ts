/** Ends the hold of a restored cluster, which becomes the successor of the original or a test copy of it. */
import { isHeld, isTestCopy } from "@strongroom/core/background";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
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
import { checkRelease } from "./release-check.ts";
import { knownRivals } from "./rival-watch.ts";
import { archivingOf, surveyStores } from "./rivals.ts";

type Services = Pick<CoreServices, "dependencies" | "namespaceKeys" | "schedules">;

type Releasing = Pick<SystemContext, "transaction" | "nowMs" | "presentMs">;

/** It has a path of its own, because a server that ignored a field would release the copy as the successor. */
export function holdCopyPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold/copy",
    effect: "session",
    access: "sudo",
    operations: {
      update: {
        summary: "Release the hold, and make the cluster a test copy for good.",
        async handler(context) {
          await release(services, context, "copy");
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

/** Looks at the stores, and returns the warnings for the release of a successor. Throws `LogicalError` if it must wait. */
export async function requireNoRival(
  services: Services,
  { transaction: tx, presentMs, signal }: Releasing & { readonly signal?: AbortSignal | undefined },
): Promise<readonly string[]> {
  if (!isHeld(tx) || isTestCopy(tx)) return [];
  const archiving = await archivingOf(services, tx);
  const livingIds = knownRivals(services, tx).map(({ id }) => id);
  const survey = await surveyStores(services.dependencies, archiving, signal);
  const { parent, sinceMs } = archiving.own;
  return checkRelease(survey, { parentId: parent?.id, sinceMs, presentMs: presentMs(), livingIds });
}

/** Does nothing if the cluster has that role already. Throws `LogicalError` if it cannot get it. */
export async function release(
  services: Services,
  { transaction: tx, nowMs, presentMs }: Releasing,
  role: Release["role"],
): Promise<void> {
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
  if (role === "copy") await dropSchedules(services, tx);
  else await succeed(services, { transaction: tx, nowMs, presentMs });
  // The list takes over the times of the hold, for later reconciliations.
  writeRestore(services, tx, restore);
  const inheritedUntilMs = Math.max(restore.list.snapshotMs, restore.list.restoredMs);
  tx.put(RELEASE_KEY, 0, encodeRelease({ role, inheritedUntilMs, releasedMs: Math.floor(nowMs) }));
  tx.delete(HOLD_KEY);
}

/** The shipper writes the new role into its store. A schedule without a log needs a backup for that. */
async function succeed(
  { schedules, dependencies }: Services,
  { transaction: tx, nowMs, presentMs }: Releasing,
): Promise<void> {
  schedules.setRole(tx, "successor", presentMs());
  publishSuccessionNotices(tx, dependencies.barrier);
  for (const [name, schedule] of (await archivingOf({ schedules }, tx)).schedules) {
    if (!schedule.logWindowSeconds) schedules.put(tx, name, { ...schedule, dueMs: Math.floor(nowMs) });
    await tx.pacer.step();
  }
}

async function dropSchedules({ schedules }: Services, tx: Transaction): Promise<void> {
  if (clusterVersionOf(tx) < VERSION_OF.testCopy)
    throw refused("a test copy needs all members to be upgraded", "older_cluster");
  for (const name of schedules.names(tx)) {
    schedules.delete(tx, name);
    await tx.pacer.step();
  }
}
