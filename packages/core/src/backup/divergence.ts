/**
 * A cluster whose archive has entries that it lacks begins a new timeline: its disk was set back, or a copy of that disk
 * runs too. The files of both histories then stay apart.
 */
import { type Branch, findArchiveEnd, findBranch, type TimelineRecord } from "@strongroom/backup";
import { type Entropy, type Logger, StrongroomError } from "@strongroom/runtime";
import { clusterVersionOf, LeadershipLostError, type Transaction, VERSION_OF } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { randomUuid } from "../common/base62.ts";
import type { BackupHost } from "../node/backup-host.ts";
import { type Destination, type Schedules, storeAt } from "./schedules.ts";

interface DivergenceParts {
  readonly schedules: Schedules;
  readonly backups: BackupHost;
  readonly entropy: Entropy;
  readonly logger: Logger;
}

class DivergedError extends StrongroomError {
  readonly code = "external_error";
}

/** False while a member of the previous release could lead, and write under the old timeline again. */
export function knowsTimelines(tx: Transaction): boolean {
  return clusterVersionOf(tx) >= VERSION_OF.timelines;
}

/** Resolves once this node has confirmed that it leads, and has applied all that was committed before. */
export async function confirmLeadership(leader: LeaderStore): Promise<void> {
  await leader.read(() => {});
  if (!leader.isCurrent()) throw new LeadershipLostError("another node leads");
}

/** Begins a timeline that leaves `from` at `branch`, and makes its first backups due. Does nothing if that was done already. */
export async function beginTimeline(
  { schedules, entropy, logger }: DivergenceParts,
  leader: LeaderStore,
  { from, branch }: { readonly from: TimelineRecord; readonly branch: Branch },
): Promise<void> {
  const id = randomUuid(entropy);
  const hasBegun = await leader.write((tx) => {
    const row = schedules.timelineRow(tx);
    if (row.id !== from.id) return false;
    const parent = { ...branch, id: from.id, cause: "divergence" } as const;
    const role = row.role === "copy" ? "copy" : "successor";
    schedules.putTimeline(tx, { ...row, id, role, sinceMs: Math.floor(leader.presentMs()), parent });
    for (const name of schedules.names(tx)) {
      const schedule = schedules.get(tx, name);
      if (schedule !== undefined) schedules.put(tx, name, { ...schedule, dueMs: Math.floor(leader.nowMs()) });
    }
    return true;
  });
  if (!hasBegun) return;
  logger.error("the archive has entries that this cluster lacks, so it begins a new timeline", {
    timeline: id,
    parent: from.id,
  });
}

/** Keeps a backup out of a timeline that is not this cluster's any more: begins a new one, and throws. */
export async function requireOwnArchive(
  parts: DivergenceParts,
  leader: LeaderStore,
  place: { readonly record: TimelineRecord; readonly owner: string; readonly destination: Destination },
  signal: AbortSignal,
): Promise<void> {
  if (!(await leader.readLocally(knowsTimelines))) return;
  const { backups } = parts;
  const archive = { store: storeAt(place.destination, backups), log: backups.log };
  const confirm = () => confirmLeadership(leader);
  if ((await findArchiveEnd({ ...archive, confirm }, { ...place, afterIndex: 0 }, signal)).kind === "own") return;
  await beginTimeline(parts, leader, { from: place.record, branch: await findBranch(archive, place, signal) });
  throw new DivergedError("the archive has entries that this cluster lacks, so the next backup begins a new timeline");
}
