/** Decides whether the archived log alone accounts for the old cluster up to its end. The end of the files proves nothing. */
import { formatDuration } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Data } from "./recorded-request.ts";

export interface ArchiveEnd {
  /** The restored state has every write up to this time. */
  readonly completeMs: number;
  /** The time up to which the old cluster may have written: that of its stop, of its loss, or else of the restore. */
  readonly oldEndMs: number;
  readonly knownBy: "closing mark" | "operator" | "nothing";
  /** True if at most the last seconds before `oldEndMs` are missing, so no audit records are needed. */
  readonly isAccounted: boolean;
}

/** Twice the time within which a write is archived. */
const LAST_SECONDS_MS = 10_000;

/** `hold` is the status of the hold. Throws `LocalError` if the archive contradicts `lostAtMs`. */
export function archiveEndOf(hold: Data, lostAtMs: number | undefined): ArchiveEnd {
  const timeOf = (member: string): number => Date.parse(String(hold[member]));
  const completeMs = timeOf(hold["complete_time"] ? "complete_time" : "snapshot_time");
  if (lostAtMs === undefined) {
    return hold["closed"] === true
      ? { completeMs, oldEndMs: completeMs, knownBy: "closing mark", isAccounted: true }
      : { completeMs, oldEndMs: timeOf("restore_time"), knownBy: "nothing", isAccounted: false };
  }
  if (lostAtMs < completeMs - LAST_SECONDS_MS) {
    throw new LocalError(`The old cluster still ran at ${isoTime(completeMs)}, which is after -lost-at.`);
  }
  const isAccounted = hold["reached_archive_end"] === true && lostAtMs <= completeMs + LAST_SECONDS_MS;
  return { completeMs, oldEndMs: Math.max(completeMs, lostAtMs), knownBy: "operator", isAccounted };
}

export function archiveEndText({ completeMs, oldEndMs, knownBy }: ArchiveEnd): string {
  const complete = `The cluster has all writes up to ${isoTime(completeMs)}`;
  if (knownBy === "closing mark")
    return `${complete}, when the old one was stopped. If that was started again, give -lost-at.`;
  const span = formatDuration(Math.max(0, Math.ceil((oldEndMs - completeMs) / 1000)));
  return knownBy === "operator"
    ? `${complete}. It lacks those of the ${span} from then to the loss.`
    : `${complete}. It lacks any of the ${span} from then to the restore. If the old cluster was lost within seconds of that time, give its end as -lost-at.`;
}

function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
