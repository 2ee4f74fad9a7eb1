/**
 * The row that says which timeline a cluster writes, and where that has left its parent (docs/formats/timelines.md). It is in
 * clear text, because a restore writes it without any key. A cluster that was never restored needs none.
 */
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { KEY_KIND, makeKey } from "./keys.ts";

export const TIMELINE_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(8));

export interface TimelineRow {
  readonly id: string;
  readonly clusterId: string;
  readonly role: "original" | "successor" | "copy";
  /** The time on the wall at which the timeline got its role. */
  readonly sinceMs: number;
  readonly parent?:
    | {
        readonly id: string;
        readonly index: number;
        readonly logTimeMs: number;
        readonly cause: "restore" | "divergence";
      }
    | undefined;
  /** What the restore that made this cluster knew about the end of the old one. */
  readonly restored?: RestoredEnd | undefined;
}

export interface RestoredEnd {
  /** The restored state has every write up to this time on the wall. */
  readonly completeMs: number;
  /** A closing mark says that the old cluster stopped then. */
  readonly isClosed: boolean;
}

export function encodeTimeline(row: TimelineRow): Uint8Array {
  return utf8(JSON.stringify(row));
}

/** Returns undefined for the row of another cluster, which a restore by release 0.7.0 has copied. */
export function decodeTimeline(value: Uint8Array | undefined, clusterId: string): TimelineRow | undefined {
  const row = value && (JSON.parse(fromUtf8(value)) as TimelineRow);
  return row?.clusterId === clusterId ? row : undefined;
}
