/**
 * Keys of the lease indexes, `40 ‖ index ‖ …`; see docs/formats/leases.md. The index of due leases is ordered by time,
 * so a search finds the next work first, and nothing is kept in memory.
 */
import { assert, ByteReader, ByteWriter, toHex } from "@strongroom/runtime";
import { KEY_KIND, type KeyRange, makeKey, prefixRange } from "@strongroom/storage";

const INDEX = { due: 1, token: 2, irrevocable: 3, task: 4 } as const;

const U48_BYTES = 6;
const ID_BYTES = 16;
const HASH_BYTES = 32;
const DUE_KEY_BYTES = 2 + U48_BYTES + 2 * ID_BYTES;

/** A lease in a key: its mount, and the last hash of its encrypted name. */
export interface LeaseKeyParts {
  readonly mountId: Uint8Array;
  readonly leaseHash: Uint8Array;
}

/** `dueMs`: when the lease expires, or the next attempt. */
export function dueKey(dueMs: number, { mountId, leaseHash }: LeaseKeyParts): Uint8Array {
  const time = new ByteWriter(U48_BYTES).u48(Math.max(0, Math.ceil(dueMs))).finish();
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.due), time, mountId, leaseHash);
}

/** Everything due at `nowMs`. */
export function dueUntil(nowMs: number): KeyRange {
  const { gte } = dueRange();
  return { gte, lt: dueKey(Math.floor(nowMs) + 1, { mountId: new Uint8Array(0), leaseHash: new Uint8Array(0) }) };
}

/** The due time of leases that wait for their namespace to be unsealed. */
export const PARKED_MS: number = 2 ** 48 - 1;

/** The leases with that time, ordered by mount. */
export function parkedRange(): KeyRange {
  return { gte: dueUntil(PARKED_MS - 1).lt, lt: dueRange().lt };
}

/** The beginning of a due lease's key that all leases with its time and its mount share. */
export function mountPrefixOf(key: Uint8Array): Uint8Array {
  return key.subarray(0, key.length - ID_BYTES);
}

/** The whole index. */
export function dueRange(): KeyRange {
  return prefixRange(makeKey(KEY_KIND.index, Uint8Array.of(INDEX.due)));
}

/** The time in a key of that index; undefined for any other key. */
export function dueTimeOf(key: Uint8Array): number | undefined {
  if (key.length !== DUE_KEY_BYTES || key[0] !== KEY_KIND.index || key[1] !== INDEX.due) return undefined;
  return new ByteReader(key, 2).u48();
}

export function tokenKey(tokenHash: Uint8Array, { mountId, leaseHash }: LeaseKeyParts): Uint8Array {
  assert(tokenHash.length === HASH_BYTES, "a token's hash has 32 bytes");
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.token), tokenHash, mountId, leaseHash);
}

/** The secret leases of one token. */
export function tokenRange(tokenHash: Uint8Array): KeyRange {
  assert(tokenHash.length === HASH_BYTES, "a token's hash has 32 bytes");
  return prefixRange(makeKey(KEY_KIND.index, Uint8Array.of(INDEX.token), tokenHash));
}

export function irrevocableKey({ mountId, leaseHash }: LeaseKeyParts): Uint8Array {
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.irrevocable), mountId, leaseHash);
}

export function irrevocableRange(): KeyRange {
  return prefixRange(makeKey(KEY_KIND.index, Uint8Array.of(INDEX.irrevocable)));
}

/** Key of a requested task that is not done yet, such as revoking all leases with a prefix. */
export function taskKey(taskId: Uint8Array): Uint8Array {
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.task), taskId);
}

export function taskRange(): KeyRange {
  return prefixRange(makeKey(KEY_KIND.index, Uint8Array.of(INDEX.task)));
}

export function isTaskKey(key: Uint8Array): boolean {
  return key[0] === KEY_KIND.index && key[1] === INDEX.task;
}

/** The mount in a key of any index except tasks: the UUID in text form. */
export function mountUuidOf(key: Uint8Array): string {
  const hex = toHex(key.subarray(key.length - 2 * ID_BYTES, key.length - ID_BYTES));
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}
