/** Finds the times before which retention has deleted records: of the shared streams, and of each owner's surplus. */
import type { AuditDisk } from "../stream/disk.ts";
import { type SegmentName, segmentsOf } from "../stream/names.ts";
import { LOGINS_OWNER, ownerMarkers, REFUSED_OWNER, streamOwners } from "../stream/owners.ts";
import { segmentTail } from "../stream/tail.ts";
import type { SearchGap, SearchQuery } from "./types.ts";

export interface Segment extends SegmentName {
  readonly firstMs: number;
  readonly changedMs: number;
}

/** The records before a time are gone: those of an owner's surplus, or without an owner those of the shared streams. */
export interface ExpiredRecords {
  readonly owner?: string;
  readonly untilMs: number;
}

export class Expiry {
  readonly #owners: ReadonlyMap<string, string>;
  /** The key is the owner, and undefined stands for the shared streams. */
  readonly #untilMs = new Map<string | undefined, number>();

  /** `streams` has the segments of each stream among `files`. Streams and segments are numbered from 1. */
  constructor(disk: AuditDisk, files: readonly string[], streams: readonly (readonly Segment[])[]) {
    this.#owners = streamOwners(files);
    for (const segments of streams) {
      for (const [i, { stream, segment, firstMs }] of segments.entries()) {
        if (segment > (segments[i - 1]?.segment ?? 0) + 1) this.add(stream, firstMs);
      }
    }
    const deleted = ownerMarkers(files).filter(({ untilMs }) => untilMs !== undefined);
    for (const { stream, untilMs = 0 } of deleted) this.add(stream, untilMs);
    const numbers = new Set([...segmentsOf(files), ...deleted].map(({ stream }) => Number.parseInt(stream, 10)));
    if (numbers.size >= Math.max(0, ...numbers)) return;
    // Of the shared streams, the complete segment with the oldest last write goes first, so a deleted one ended before these.
    const shared = streams.filter(([first]) => !this.#owners.has(first?.stream ?? ""));
    const complete = shared.flatMap((segments) =>
      segmentTail(disk, segments.at(-1)?.name ?? "").head?.ended === true ? segments : segments.slice(0, -1),
    );
    const oldestMs = complete.reduce((ms, { changedMs }) => Math.min(ms, changedMs), Number.POSITIVE_INFINITY);
    this.add("", complete.length > 0 ? oldestMs : (shared.at(-1)?.[0]?.firstMs ?? 0));
  }

  /** Notes that records of a stream before a time are gone. */
  add(stream: string, untilMs: number): void {
    const owner = this.#owners.get(stream);
    if (untilMs > (this.#untilMs.get(owner) ?? 0)) this.#untilMs.set(owner, untilMs);
  }

  records(): readonly ExpiredRecords[] {
    return [...this.#untilMs].map(([owner, untilMs]) => ({ ...(owner !== undefined && { owner }), untilMs }));
  }
}

/** Returns the gaps after `sinceMs`. A tenant gets none for the surplus of another, which has no record for it. */
export function expiryGaps(
  expired: readonly ExpiredRecords[],
  sinceMs: number,
  tenant: SearchQuery["tenant"],
): SearchGap[] {
  const untilMs = new Map<string | undefined, number>();
  for (const { owner, untilMs: ms } of expired) untilMs.set(owner, Math.max(ms, untilMs.get(owner) ?? 0));
  const sharedMs = Math.max(sinceMs, untilMs.get(undefined) ?? 0);
  return [...untilMs]
    .filter(([owner, ms]) => (owner === undefined ? ms > sinceMs : ms > sharedMs && concerns(owner, tenant)))
    .map(([owner, ms]) => ({
      node: "",
      kind: "expired",
      message: `${recordsOf(owner)} before ${new Date(ms).toISOString()} have expired`,
    }));
}

/** Tokens of the root namespace act in all namespaces, and any path can be refused. */
function concerns(owner: string, tenant: SearchQuery["tenant"]): boolean {
  const id = tenant?.outermostId;
  return id === undefined || [id, LOGINS_OWNER + id, "root", REFUSED_OWNER].includes(owner);
}

function recordsOf(owner: string | undefined): string {
  if (owner === undefined) return "records";
  if (owner === REFUSED_OWNER) return "counted refusals and those without a valid token";
  const id = owner.startsWith(LOGINS_OWNER) ? owner.slice(LOGINS_OWNER.length) : owner;
  const namespace = id === "root" ? "the root namespace" : `the namespace with the id ${id}`;
  return `records of the ${id === owner ? "tokens" : "logins"} of ${namespace}`;
}
