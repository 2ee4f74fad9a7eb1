/**
 * The row that holds a restored cluster's revocations and scheduled jobs for as long as it exists
 * (docs/formats/snapshot.md). It is in clear text, because a restore writes it without any key.
 */
import { ByteReader, ByteWriter } from "@strongroom/runtime";
import { KEY_KIND, makeKey } from "./keys.ts";

export const HOLD_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(3));

export interface Hold {
  /** The restored moment: the log time of the snapshot, or of the last entry that was replayed after it. */
  readonly snapshotMs: number;
  readonly restoredMs: number;
  /** True if the restore has replayed the archived log to its end. */
  readonly reachedArchiveEnd?: boolean | undefined;
}

/** The row with the times of the restores that the cluster descends from, the last one last. It holds nothing back. */
export const RESTORES_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(5));
/** The row with the ids of the nodes that were members at the backup of the last restore, in decimal and with commas. */
export const OLD_MEMBERS_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(6));
/** The id in that row that stands for the nodes which an unused join token could still admit. */
export const UNKNOWN_MEMBER = 0;
/** The row with the names of those members, as a JSON object by id. It may be absent although the ids are there. */
export const OLD_NAMES_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(7));

/** The first byte says where the restore has ended. */
const ENDED = { earlier: 1, atArchiveEnd: 2 } as const;
const HOLD_BYTES = 13;

export function encodeHold({ snapshotMs, restoredMs, reachedArchiveEnd }: Hold): Uint8Array {
  const ended = reachedArchiveEnd === true ? ENDED.atArchiveEnd : ENDED.earlier;
  return new ByteWriter(HOLD_BYTES).u8(ended).u48(snapshotMs).u48(restoredMs).finish();
}

export function decodeHold(value: Uint8Array): Hold {
  const reader = new ByteReader(value, 1);
  const times = { snapshotMs: reader.u48(), restoredMs: reader.u48() };
  return value[0] === ENDED.atArchiveEnd ? { ...times, reachedArchiveEnd: true } : times;
}

/** The value is one encoded hold for each restore. */
export function decodeRestores(value: Uint8Array): Hold[] {
  return Array.from({ length: value.length / HOLD_BYTES }, (_, i) => decodeHold(value.subarray(i * HOLD_BYTES)));
}

/** The row that the last release of a hold has left. A later restore keeps it. */
export const RELEASE_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(0x10));

export interface Release {
  readonly role: "successor" | "copy";
  /** The leases that were issued until this log time are those of the cluster that was restored. */
  readonly inheritedUntilMs: number;
  readonly releasedMs: number;
}

const ROLE = { successor: 1, copy: 2 } as const;

export function encodeRelease({ role, inheritedUntilMs, releasedMs }: Release): Uint8Array {
  return new ByteWriter().u8(ROLE[role]).u48(inheritedUntilMs).u48(releasedMs).finish();
}

export function decodeRelease(value: Uint8Array): Release {
  const reader = new ByteReader(value);
  const role = reader.u8() === ROLE.successor ? "successor" : "copy";
  return { role, inheritedUntilMs: reader.u48(), releasedMs: reader.u48() };
}

/** The row that a recovery from survivors writes: the value of the survivors' cluster row. */
export const RECOVERED_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(0x11));
/** The row with the notices that stop the nodes of the clusters which this one was recovered from. A release writes it. */
export const SUCCESSION_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(0x12));
