/**
 * Keys of the lease indexes, `40 ‖ index ‖ …`; see docs/formats/leases.md. The index of due leases is ordered by time,
 * so a search finds the next work first, and nothing is kept in memory.
 */
import { createHash } from "node:crypto";
import { assert, fromHex, toUuid } from "@strongroom/runtime";
import { KEY_KIND, type KeyRange, makeKey, prefixRange } from "@strongroom/storage";
import { DueIndex } from "../background/due-index.ts";
import { type Owned, ownerId } from "../common/namespace.ts";

const INDEX = { due: 1, token: 2, irrevocable: 3, task: 4 } as const;

const ID_BYTES = 16;
const HASH_BYTES = 32;

/** A lease is due when it expires, or at the next attempt to revoke it. */
export const DUE_LEASES: DueIndex = new DueIndex(INDEX.due);

/** A lease in a key: its mount, and the last hash of its encrypted name. */
export interface LeaseKeyParts {
  readonly mountId: Uint8Array;
  readonly leaseHash: Uint8Array;
}

export function dueKey(dueMs: number, { mountId, leaseHash }: LeaseKeyParts): Uint8Array {
  return DUE_LEASES.key(dueMs, mountId, leaseHash);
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

/** The hash under which the index of tokens lists the leases of all batch tokens of a namespace. */
export function batchHolder(owner: Owned): Uint8Array {
  return createHash("sha256")
    .update(`batch tokens of ${ownerId(owner)}`)
    .digest();
}

export function isTokenKey(key: Uint8Array): boolean {
  return key[0] === KEY_KIND.index && key[1] === INDEX.token;
}

export function irrevocableKey({ mountId, leaseHash }: LeaseKeyParts): Uint8Array {
  return makeKey(KEY_KIND.index, Uint8Array.of(INDEX.irrevocable), mountId, leaseHash);
}

/** The irrevocable leases of one mount, or of all. */
export function irrevocableRange(mountUuid = ""): KeyRange {
  return prefixRange(makeKey(KEY_KIND.index, Uint8Array.of(INDEX.irrevocable), fromHex(mountUuid.replaceAll("-", ""))));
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
  return toUuid(key.subarray(key.length - 2 * ID_BYTES, key.length - ID_BYTES));
}
