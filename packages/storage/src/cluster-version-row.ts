/** The row with the cluster's version: the formats that all members support (docs/formats/snapshot.md). It never falls. */
import { ByteReader, ByteWriter, ShortInputError } from "@strongroom/runtime";
import { EPOCH_KEY, KEY_KIND, makeKey } from "./keys.ts";
import type { Transaction } from "./transaction.ts";

export const CLUSTER_VERSION_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(2));

/** The newest version that this software supports. */
export const SUPPORTED_VERSION = 13;

/** The oldest release that can be a member beside this one, and the version that it supports. */
export const PREVIOUS_RELEASE = { name: "0.7.0", clusterVersion: 12 } as const;

/**
 * The cluster version that each feature of this release waits for. Every check of the version names
 * an entry. An entry goes, with its checks, once the previous release has reached its version.
 */
export const VERSION_OF = {
  administrators: 13,
  appliedWrites: 13,
  changeLog: 13,
  compressedAudit: 13,
  folderReports: 13,
  ownAliases: 13,
  pathPatterns: 13,
  plugins: 13,
  promotions: 13,
  proposers: 13,
  protections: 13,
  rehearsals: 13,
  testCopy: 13,
  timelines: 13,
  trash: 13,
} as const;

/** The version of data without the row. */
const FIRST_VERSION = 1;
const FORMAT = 1;

export function encodeClusterVersion(version: number): Uint8Array {
  return new ByteWriter(5).u8(FORMAT).u32(version).finish();
}

/** The version in the row's value; `Infinity` if only newer software can have written it. */
export function decodeClusterVersion(value: Uint8Array | undefined): number {
  if (value === undefined) return FIRST_VERSION;
  try {
    const reader = new ByteReader(value);
    const format = reader.u8();
    const version = reader.u32();
    return format === FORMAT && reader.remaining === 0 ? version : Number.POSITIVE_INFINITY;
  } catch (error) {
    if (error instanceof ShortInputError) return Number.POSITIVE_INFINITY;
    throw error;
  }
}

/** The version in the transaction's snapshot, without a guard: at the commit it is the same or higher. */
export function clusterVersionOf(tx: Transaction): number {
  return decodeClusterVersion(tx.peek(CLUSTER_VERSION_KEY)?.value);
}

/**
 * Raises the version unless it has reached `version`. The cluster's epoch is raised with it, so that a write which was
 * prepared for the lower version, and is still on its way, loses a conflict.
 */
export function raiseClusterVersion(tx: Transaction, version: number): void {
  if (decodeClusterVersion(tx.get(CLUSTER_VERSION_KEY)?.value) >= version) return;
  tx.put(CLUSTER_VERSION_KEY, 0, encodeClusterVersion(version));
  tx.put(EPOCH_KEY, 0, new Uint8Array(0));
}
