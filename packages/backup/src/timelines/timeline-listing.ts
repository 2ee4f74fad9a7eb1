/** What a store holds, as the API and `snapshot list` show it. */
import { type Archive, lineOf, type Timeline } from "./archive.ts";
import { isoTime, MomentRefusedError } from "./moment-refused.ts";
import { restoreWindows } from "./restore-windows.ts";
import { chooseTimeline } from "./timeline-choice.ts";

type Listed = Readonly<Record<string, string | number | boolean>>;

/** Each list has its newest member first. */
export type TimelineListing = Readonly<Record<"timelines" | "backups" | "windows" | "unreadable", readonly Listed[]>>;

/** A window is listed under the timeline of its files, also if successors share it. Throws `BackupStoreError`. */
export async function listTimelines(archive: Archive, signal: AbortSignal): Promise<TimelineListing> {
  const { timelines, unreadable } = archive;
  const chosen = defaultOf(archive);
  const windows: Listed[] = [];
  for (const timeline of timelines) {
    // Without its ancestors, each folder is listed once.
    const own = await restoreWindows({ ...archive, timelines: [timeline] }, timeline.id, signal);
    for (const { fromMs, toMs, owner } of own.reverse()) {
      windows.push({ from: isoTime(fromMs), to: isoTime(toMs), owner, ...idsOf(timeline) });
    }
  }
  const backups = [
    ...timelines.flatMap((timeline) => timeline.backups.map((backup) => ({ ...backup, ids: idsOf(timeline) }))),
    ...unreadable.flatMap((series) => series.backups.map((backup) => ({ ...backup, ids: UNKNOWN }))),
  ];
  return {
    timelines: timelines.map((timeline) => ({ ...describe(timeline), default: timeline === chosen })),
    backups: backups
      .sort((a, b) => b.timeMs - a.timeMs)
      .map(({ name, timeMs, bytes, owner, ids }) => ({ name, time: isoTime(timeMs), bytes, owner, ...ids })),
    windows,
    unreadable: unreadable.map(({ owner, reason }) => ({ owner, reason })),
  };
}

/** The name of the newest backup of a timeline, or else of its ancestors before their branches. Throws `MomentRefusedError`. */
export function newestBackup(archive: Archive, timeline: string | undefined, ignoredName?: string): string {
  const { id } = chooseTimeline(archive, timeline).timeline;
  let sharedMs = Number.POSITIVE_INFINITY;
  for (const { backups, parent } of lineOf(archive, id)) {
    const found = backups.find(({ name, timeMs }) => timeMs <= sharedMs && name !== ignoredName);
    if (found !== undefined) return found.name;
    sharedMs = Math.min(sharedMs, parent?.logTimeMs ?? 0);
  }
  throw new MomentRefusedError("no backup", `The timeline ${id} has no backup in ${archive.store.url("")}.`);
}

const UNKNOWN = { timeline: "", cluster_id: "" };

function idsOf({ id, clusterId }: Timeline): typeof UNKNOWN {
  return { timeline: id, cluster_id: clusterId };
}

function describe({ id, clusterId, role, sinceMs, parent, lastSeenMs, mark }: Timeline): Listed {
  return {
    id,
    cluster_id: clusterId,
    role,
    since: isoTime(sinceMs),
    ...(parent && { parent: parent.id, branch_index: parent.index, branch_cause: parent.cause }),
    last_written: isoTime(lastSeenMs),
    closed: mark?.isClosing ?? false,
  };
}

function defaultOf(archive: Archive): Timeline | undefined {
  try {
    return chooseTimeline(archive, undefined).timeline;
  } catch (error) {
    if (error instanceof MomentRefusedError) return undefined;
    throw error;
  }
}
