/** The keys of scheduled work; see docs/formats/jobs.md. */
import { createHash } from "node:crypto";
import { type Scope, scopeKey } from "@strongroom/barrier";
import { concatBytes, equalBytes, toHex, toUuid } from "@strongroom/runtime";
import { KEY_KIND, type KeyRange, makeKey, prefixRange } from "@strongroom/storage";
import { DueIndex } from "../background/due-index.ts";
import type { Owned } from "../common/namespace.ts";
import { IDENTITY_MOUNT_UUID, ROOT_NAMESPACE_ID, SYSTEM_SCOPE } from "../common/system-scope.ts";

const INDEX = { job: 0x11, due: 0x12, failing: 0x13, unfinished: 0x14 } as const;
const NAMESPACE_BYTES = 4;
const HASH_BYTES = 16;
const BACKFILL_HASH = new Uint8Array(HASH_BYTES);
const UNHELD_MOUNTS: readonly string[] = [IDENTITY_MOUNT_UUID, toUuid(SYSTEM_SCOPE.mountId)];

/** The scope of a job's row, then a hash of the row's key. */
export type JobId = Uint8Array;

export const DUE_JOBS: DueIndex = new DueIndex(INDEX.due);
export const FAILING_JOBS: KeyRange = prefixRange(failingKey(new Uint8Array(0)));
export const UNFINISHED_JOBS: KeyRange = prefixRange(unfinishedKey(new Uint8Array(0)));

export function jobIdOf(scope: Scope, storageKey: Uint8Array): JobId {
  const hash = createHash("sha256").update(storageKey).digest();
  return concatBytes([scopeKey(scope).subarray(1), hash.subarray(0, HASH_BYTES)]);
}

/** The id of the job that plans all rows of a scope. A migration creates it for rows that were written without their jobs. */
export function backfillIdOf(scope: Scope): JobId {
  return concatBytes([scopeKey(scope).subarray(1), BACKFILL_HASH]);
}

export function isBackfill(id: JobId): boolean {
  return equalBytes(id.subarray(-HASH_BYTES), BACKFILL_HASH);
}

/** True if a hold stops the job. Backfills, the jobs of identity stores and backups change no credential in another system. */
export function isHeldJob(id: JobId): boolean {
  return !isBackfill(id) && !UNHELD_MOUNTS.includes(mountOfJob(id).uuid);
}

/** The mount that has the job's row. */
export function mountOfJob(id: JobId): Owned & { readonly uuid: string } {
  const namespaceId = id.subarray(0, NAMESPACE_BYTES);
  const uuid = toUuid(id.subarray(NAMESPACE_BYTES, -HASH_BYTES));
  return equalBytes(namespaceId, ROOT_NAMESPACE_ID) ? { uuid } : { uuid, namespaceId: toHex(namespaceId) };
}

export function jobKey(id: JobId): Uint8Array {
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.job), id);
}

export function failingKey(id: JobId): Uint8Array {
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.failing), id);
}

export function unfinishedKey(id: JobId): Uint8Array {
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.unfinished), id);
}

/** The jobs of the rows whose keys begin with `prefix`: those of a scope, or of a whole namespace. */
export function jobsBelow(prefix: Uint8Array): KeyRange {
  return prefixRange(jobKey(prefix.subarray(1)));
}

export function idInJobKey(key: Uint8Array): JobId {
  return key.subarray(2);
}
