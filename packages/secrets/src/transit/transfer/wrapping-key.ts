/** The mount's RSA key, for which clients wrap the keys that they import. It is made when it is first read. */
import { type LogicalStorage, type PrepareContext, type RequestContext, refused } from "@strongroom/logical";
import { keyTypeOf } from "../keys/key-types.ts";
import { newMaterial, type PreparedRsaKey, prepareRsaKey } from "../keys/new-material.ts";
import { decodeVersionKey, VersionKey } from "../keys/version-key.ts";

const PATH = "wrapping-key";
const TYPE = keyTypeOf("rsa-4096");
export const WRAPPING_KEY_BYTES = 512;

/** The key for a `prepare`, unless the mount has one. */
export async function prepareWrappingKey(context: PrepareContext): Promise<PreparedRsaKey | undefined> {
  const stored = context.storage.decoded(PATH, decodeVersionKey);
  return stored === undefined ? prepareRsaKey(context, { bits: 4096 }, PATH) : undefined;
}

/** The stored key, or the one that was prepared, which is stored now. */
export function ensureWrappingKey({ storage, entropy, prepared }: RequestContext): VersionKey | undefined {
  const stored = storage.decoded(PATH, decodeVersionKey);
  if (stored !== undefined) return stored;
  const material = newMaterial(TYPE, { entropy, keyBytes: 0, prepared, purpose: PATH });
  if (material === undefined) return undefined;
  const key = new VersionKey(TYPE, material);
  storage.put(PATH, key.encode());
  return key;
}

/** Reads the wrapping key. Throws `LogicalError` if no client has read the wrapping key yet. */
export function requireWrappingKey(storage: Pick<LogicalStorage, "decoded">): VersionKey {
  const key = storage.decoded(PATH, decodeVersionKey);
  if (key !== undefined) return key;
  throw refused("the ciphertext cannot be for this mount: its wrapping_key was never read");
}
