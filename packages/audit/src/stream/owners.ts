/**
 * Marks the surplus streams, which hold the records of one owner beyond its share of a worker's shared stream (ADR 42). A
 * marker is an empty file, because a stream's first record expires before the rest of it.
 */
import type { AuditDisk } from "./disk.ts";

/** The owner of the records of requests that were refused without a valid token, and of all counts of refusals. */
export const REFUSED_OWNER = "refused";
/** Followed by a tenant's id, it is the owner of the tenant's requests that need no token. */
export const LOGINS_OWNER = "logins-";

export interface OwnerMarker {
  readonly name: string;
  readonly stream: string;
  /** `root`, the id of a namespace directly below it, or one of the names above. */
  readonly owner: string;
  /** Set once retention has deleted the whole stream: the time of its last write. */
  readonly untilMs: number | undefined;
}

const FORM = /^(\d{6,15}-[0-9a-f]{8})\.owner-([a-z0-9-]{1,64})(?:\.until-(\d{1,15}))?$/;

/** Throws the disk's error. */
export function markOwner(disk: AuditDisk, { stream, owner, untilMs }: Omit<OwnerMarker, "name">): void {
  const name = `${stream}.owner-${owner}${untilMs === undefined ? "" : `.until-${Math.ceil(untilMs)}`}`;
  if (disk.stat(name) === undefined) disk.create(name).close();
}

/** Returns the markers among the file `names`, in the order of their streams. */
export function ownerMarkers(names: readonly string[]): readonly OwnerMarker[] {
  return names
    .flatMap((name) => {
      const [, stream, owner = "", until] = FORM.exec(name) ?? [];
      return stream === undefined
        ? []
        : [{ name, stream, owner, untilMs: until === undefined ? undefined : Number(until) }];
    })
    .sort((a, b) => Number.parseInt(a.stream, 10) - Number.parseInt(b.stream, 10));
}

/** Returns the owner of each surplus stream among the file `names`. */
export function streamOwners(names: readonly string[]): ReadonlyMap<string, string> {
  return new Map(ownerMarkers(names).map(({ stream, owner }) => [stream, owner]));
}
