/** Finds out from the stores of the schedules whether another cluster with this one's history still serves. */
import { MARK_EVERY_MS, readArchive, type Timeline, type TimelineRecord } from "@strongroom/backup";
import { type Schedule, storeAt } from "@strongroom/core/backup";
import type { CoreServices } from "@strongroom/core/endpoint";
import { flatMapPaced } from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

/** The time that a look at the stores may take. */
export const LOOK_MS = 10_000;
/** A mark or a backup may be this late, as after a change of the leader. */
const GRACE_MS = 30_000;

/** This cluster's timeline, and its schedules by name. */
export interface Archiving {
  readonly own: TimelineRecord;
  readonly schedules: ReadonlyMap<string, Schedule>;
}

/** The last sign of life of another timeline. */
export interface Sighting extends Pick<Timeline, "id" | "role" | "lastSeenMs"> {
  /** The schedule whose store has the sign. */
  readonly schedule: string;
  /** The sign is a closing mark. */
  readonly isClosed: boolean;
  /** False if the timeline shows itself only by its backups. */
  readonly hasMarks: boolean;
  /** The longest time between two signs of a living cluster. */
  readonly pauseMs: number;
}

export interface Survey {
  /** One for each timeline that is no copy, and for the parent. */
  readonly sightings: readonly Sighting[];
  /** Says which stores, or parts of them, could not be read. */
  readonly faults: readonly string[];
}

export async function archivingOf({ schedules }: Pick<CoreServices, "schedules">, tx: Transaction): Promise<Archiving> {
  const named = await flatMapPaced(tx.pacer, schedules.names(tx), (name) => {
    const schedule = schedules.get(tx, name);
    return schedule === undefined ? [] : [[name, schedule] as const];
  });
  return { own: schedules.timeline(tx), schedules: new Map(named) };
}

/** Reads all stores at once. One that fails or hangs is a fault of the survey. */
export async function surveyStores(
  { backups }: Pick<CoreServices["dependencies"], "backups">,
  { own, schedules }: Archiving,
  signal: AbortSignal | undefined,
): Promise<Survey> {
  // The other cluster may sign with keys from after the branch. A forged file can only delay a release or raise a condition.
  const reader = { peek: backups.reader.peek.bind(backups.reader) };
  const limited = AbortSignal.any([AbortSignal.timeout(LOOK_MS), ...(signal ? [signal] : [])]);
  const look = async ([name, schedule]: readonly [string, Schedule]): Promise<Survey> => {
    try {
      const { timelines, unreadable } = await readArchive(storeAt(schedule.destination, backups), reader, limited);
      const others = timelines.filter((other) => mayCompete(own, other));
      return {
        sightings: others.map((other) => sightingOf(other, name, schedule)),
        faults: unreadable.map(({ reason }) => `${name}: ${reason}`),
      };
    } catch (error) {
      if (!limited.aborted && !(error instanceof StrongroomError)) throw error;
      const reason = error instanceof StrongroomError ? error.message : "the store does not answer";
      return { sightings: [], faults: [`${name}: ${reason}`] };
    }
  };
  const surveys = await Promise.all([...schedules].map(look));
  const byTimeline = Map.groupBy(
    surveys.flatMap(({ sightings }) => sightings),
    ({ id }) => id,
  );
  return { sightings: [...byTimeline.values()].map(clearest), faults: surveys.flatMap(({ faults }) => faults) };
}

/**
 * Judges a sighting by the clocks. `living`: the timeline has written lately, and since this cluster got its role. `undecided`: its
 * next sign is not overdue yet.
 */
export function stateOf(
  { lastSeenMs, isClosed, pauseMs }: Sighting,
  { sinceMs, presentMs }: { readonly sinceMs: number; readonly presentMs: number },
): "living" | "undecided" | "ended" {
  if (isClosed || presentMs > lastSeenMs + pauseMs) return "ended";
  return lastSeenMs > sinceMs ? "living" : "undecided";
}

function mayCompete(own: TimelineRecord, { id, barrierId, role }: Timeline): boolean {
  return id !== own.id && barrierId === own.barrierId && (role !== "copy" || id === own.parent?.id);
}

function sightingOf({ id, role, lastSeenMs, mark, backups }: Timeline, name: string, schedule: Schedule): Sighting {
  const hasMarks = mark !== undefined && Boolean(schedule.logWindowSeconds);
  const isClosed = mark?.isClosing === true && mark.completeMs >= (backups[0]?.timeMs ?? 0);
  const pauseMs = (hasMarks ? MARK_EVERY_MS : schedule.intervalSeconds * 1000) + GRACE_MS;
  return { id, role, lastSeenMs, schedule: name, isClosed, hasMarks, pauseMs };
}

/** Marks say more than backups, unless a backup is much newer: then the store of the marks has failed. */
function clearest(sightings: readonly Sighting[]): Sighting {
  const rank = ({ lastSeenMs, hasMarks, pauseMs }: Sighting): number => lastSeenMs + (hasMarks ? pauseMs : 0);
  return sightings.reduce((best, each) => (rank(each) > rank(best) ? each : best));
}
