/**
 * New keys for an operation with `preparesOnDemand`. Only RSA is slow enough to be generated outside the transaction, and only
 * after the request has passed its checks.
 */
import type { RequestContext } from "@strongroom/logical";
import { generateEcKey, generateEd25519Key, generateRsaKey, type KeyPair, type KeySpec } from "@strongroom/x509";

export async function prepareKey({ type, bits }: KeySpec): Promise<KeyPair | undefined> {
  return type === "rsa" ? generateRsaKey(bits) : undefined;
}

/** Returns a new key pair, or undefined if `prepareKey` must make it first. */
export function newKey(context: RequestContext, { type, bits }: KeySpec): KeyPair | undefined {
  if (type === "ec") return generateEcKey(bits);
  if (type === "ed25519") return generateEd25519Key();
  const prepared = context.prepared as KeyPair | undefined;
  return prepared?.bits === bits ? prepared : undefined;
}
