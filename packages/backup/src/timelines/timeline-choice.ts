/** Chooses the timeline of a restore: the one that the operator names, or the only one that has replaced all others. */
import { type Archive, lineOf, type Timeline, type UnreadableSeries } from "./archive.ts";
import { MARK_EVERY_MS } from "./mark.ts";
import { isoTime, MomentRefusedError } from "./moment-refused.ts";
import type { Signature } from "./signed-file.ts";

export interface TimelineChoice {
  readonly timeline: Timeline;
  /** One line for each copy, rival and unreadable series that the operator should know of. */
  readonly passedOver: readonly string[];
  /** Those of the records and marks that the choice rests on. */
  readonly signatures: readonly Signature[];
}

const SHORTEST_ID = 8;
/** A timeline whose marks end this long before another's had stopped while the other lived. */
const OUTLIVED_MS = 2 * MARK_EVERY_MS;

/** `wanted` is an id, or at least its first eight characters. Throws `MomentRefusedError`. */
export function chooseTimeline(archive: Archive, wanted: string | undefined): TimelineChoice {
  if (archive.timelines.length === 0 && archive.unreadable.length === 0) {
    throw new MomentRefusedError("no backup", `There is no scheduled backup at ${archive.store.url("")}.`);
  }
  const timeline = wanted === undefined ? latestOf(archive) : named(archive, wanted);
  const line = lineOf(archive, timeline.id);
  const family = archive.timelines.filter(({ barrierId }) => barrierId === timeline.barrierId);
  const isNotable = (other: Timeline): boolean =>
    other !== timeline && (other.lastSeenMs > timeline.sinceMs || (other.role === "copy" && !line.includes(other)));
  return {
    timeline,
    passedOver: [...archive.timelines.filter(isNotable).map(describe), ...archive.unreadable.map(describeUnreadable)],
    signatures: (wanted === undefined ? family : line).flatMap(({ signatures }) => signatures),
  };
}

function named(archive: Archive, wanted: string): Timeline {
  const matches = ({ id }: Timeline): boolean => wanted.length >= SHORTEST_ID && id.startsWith(wanted.toLowerCase());
  const [found, another] = archive.timelines.filter(matches);
  if (found !== undefined && another === undefined) return found;
  throw refusal(archive, "no timeline", `has no timeline ${JSON.stringify(wanted)}`);
}

function latestOf(archive: Archive): Timeline {
  const candidates = archive.timelines.filter(({ role }) => role !== "copy");
  const ancestorsOf = ({ id }: Timeline): Timeline[] => lineOf(archive, id).slice(1);
  const replaced = new Set(candidates.flatMap(ancestorsOf));
  const latest = candidates.find((each) => !replaced.has(each));
  if (latest === undefined) throw refusal(archive, "no timeline", "has no readable timeline that is not a copy");
  const ancestors = ancestorsOf(latest);
  const hasGivenWay = (other: Timeline): boolean =>
    other.lastSeenMs <= latest.sinceMs ||
    (ancestors.includes(other) && other.lastSeenMs + OUTLIVED_MS < latest.lastSeenMs);
  if (candidates.some(({ barrierId }) => barrierId !== latest.barrierId)) {
    throw refusal(archive, "several timelines", "has backups of clusters that do not follow from each other");
  }
  if (!candidates.every((other) => other === latest || hasGivenWay(other))) {
    throw refusal(archive, "several timelines", "has timelines that were written at the same time");
  }
  if (candidates.some((other) => declaredMs(archive, other) > declaredMs(archive, latest))) {
    throw refusal(
      archive,
      "several timelines",
      "has a timeline from old disks of a cluster that a restore had replaced",
    );
  }
  if (archive.unreadable.some(({ backups }) => (backups[0]?.timeMs ?? Number.POSITIVE_INFINITY) > latest.sinceMs)) {
    throw refusal(archive, "several timelines", "has recent files that cannot be read");
  }
  return latest;
}

/** The time at which an operator made this history the one that counts. No operator has chosen a divergence. */
function declaredMs(archive: Archive, timeline: Timeline): number {
  return (lineOf(archive, timeline.id).find(({ parent }) => parent?.cause !== "divergence") ?? timeline).sinceMs;
}

function refusal(archive: Archive, reason: "no timeline" | "several timelines", finding: string): MomentRefusedError {
  const lines = [...archive.timelines.map(describe), ...archive.unreadable.map(describeUnreadable)];
  const advice = archive.timelines.length === 0 ? "" : ' Give one of these as "timeline", to get it with its log:';
  return new MomentRefusedError(reason, `${archive.store.url("")} ${finding}.${advice}\n  ${lines.join("\n  ")}`);
}

function describe({ id, role, parent, sinceMs, lastSeenMs }: Timeline): string {
  const origin = parent === undefined ? role : `${role} of ${parent.id}`;
  return `timeline ${id}: ${origin} since ${isoTime(sinceMs)}, last written at ${isoTime(lastSeenMs)}`;
}

function describeUnreadable({ owner, backups: [newest], reason }: UnreadableSeries): string {
  return `the files of ${owner}${newest === undefined ? "" : `, up to ${isoTime(newest.timeMs)}`}: ${reason}`;
}
