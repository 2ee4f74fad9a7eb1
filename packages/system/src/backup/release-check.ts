/** Decides whether a restored cluster may become the successor: no other cluster with its history may still serve. */
import { formatTimestamp, refused } from "@strongroom/logical";
import { type Sighting, type Survey, stateOf } from "./rivals.ts";

interface Candidate {
  readonly parentId: string | undefined;
  /** The time of the restore. */
  readonly sinceMs: number;
  readonly presentMs: number;
  /** The timelines that the leader has seen to advance. */
  readonly livingIds: readonly string[];
}

const OTHERWISE = "For a test copy, release it with -copy. To release it in any case, add -force";
const UNCHECKED = "No archived log shows that the original cluster has ended. If its nodes still run, stop them now.";

/** Returns the warnings of the release. Throws `LogicalError` if it must not happen, or not yet. */
export function checkRelease({ sightings, faults }: Survey, candidate: Candidate): readonly string[] {
  const { parentId, presentMs, livingIds } = candidate;
  const nameOf = ({ id }: Sighting): string =>
    `${id === parentId ? "the original" : "another cluster"} (timeline ${id})`;
  const living = sightings.find(
    (each) => stateOf(each, candidate) === "living" || (!each.isClosed && livingIds.includes(each.id)),
  );
  if (living !== undefined) {
    const pause = `${Math.ceil(living.pauseMs / 1000)} seconds`;
    throw refused(
      `${nameOf(living)} still serves: it wrote to the store of ${living.schedule} at ${formatTimestamp(living.lastSeenMs)}. ` +
        `Stop its nodes. It counts as ended after a clean stop, or after a silence of ${pause}. ${OTHERWISE}`,
      "rival_lives",
    );
  }
  // A release cannot wait for the next backup of a schedule without a log.
  const marked = sightings.filter(({ hasMarks }) => hasMarks);
  const undecided = marked.find((each) => stateOf(each, candidate) === "undecided");
  if (undecided !== undefined) {
    const seconds = Math.ceil((undecided.lastSeenMs + undecided.pauseMs - presentMs) / 1000);
    throw refused(
      `${nameOf(undecided)} counts as ended in ${seconds} seconds, unless it writes its next mark. ${OTHERWISE}`,
      "rival_undecided",
    );
  }
  // One store with the parent's marks is enough, since a lost site often takes another one with it.
  const warnings = faults.map((fault) => `A store was not checked for other clusters: ${fault}`);
  if (marked.some(({ id }) => id === parentId)) return warnings;
  if (faults.length === 0) return [UNCHECKED];
  throw refused(
    `it is unknown whether the original still serves, because a store cannot be read: ${faults.join("; ")}. ` +
      `Repair the store or its schedule. ${OTHERWISE}`,
  );
}
