/**
 * The cluster's knowledge of each share: an Ed25519 public key whose private half is derived from the share. It
 * identifies at once whether a share belongs to the cluster and which one it is, and reveals nothing about it (a share
 * is 32 uniform bytes, even for someone who holds all the others but one too few). A commitment proves one share; only
 * decrypting the root key proves that the threshold is met.
 */
import { hkdfSync, type KeyObject, sign, verify } from "node:crypto";
import { concatBytes, equalBytes, utf8 } from "@strongroom/runtime";
import { encodeFields, u32Bytes, u64Bytes } from "./fields.ts";
import { privateKeyFromRaw, publicKeyFromRaw, rawPublicKey } from "./raw-keys.ts";

const INFO = utf8("strongroom share commitment v1");
const SIGNATURE_BYTES = 64;

/** The context of a share: under another generation or barrier the same share has another commitment. */
interface ShareScope {
  readonly barrierId: Uint8Array;
  readonly generation: number;
}

/** The raw Ed25519 public key, 32 bytes. */
export function shareCommitment(share: Uint8Array, scope: ShareScope): Uint8Array {
  return rawPublicKey(shareKey(share, scope));
}

/** The index of the share's commitment, or `undefined`. */
export function findCommitment(
  share: Uint8Array,
  scope: ShareScope,
  commitments: readonly Uint8Array[],
): number | undefined {
  const own = shareCommitment(share, scope);
  // Both sides are public, so the duration of the search reveals nothing.
  const index = commitments.findIndex((commitment) => equalBytes(commitment, own));
  return index < 0 ? undefined : index;
}

/** What a custodian signs to prove that a share still exists. */
interface ShareProof extends ShareScope {
  /** Unix milliseconds, as the server told them. */
  readonly timeMs: number;
}

/** A share's commitment and signature (64 bytes), made where the share is: the share itself goes nowhere. */
export function proveShare(share: Uint8Array, proof: ShareProof): { commitment: Uint8Array; signature: Uint8Array } {
  const key = shareKey(share, proof);
  return { commitment: rawPublicKey(key), signature: new Uint8Array(sign(null, encodeProof(proof), key)) };
}

/** True if the owner of the share with this commitment signed `proof`. */
export function isShareProof(signature: Uint8Array, commitment: Uint8Array, proof: ShareProof): boolean {
  if (signature.length !== SIGNATURE_BYTES) return false;
  return verify(null, encodeProof(proof), publicKeyFromRaw("ed25519", commitment), signature);
}

function encodeProof({ barrierId, generation, timeMs }: ShareProof): Uint8Array {
  return encodeFields(["strongroom share proof v1", barrierId, u32Bytes(generation), u64Bytes(timeMs)]);
}

function shareKey(share: Uint8Array, { barrierId, generation }: ShareScope): KeyObject {
  const info = concatBytes([INFO, u32Bytes(generation)]);
  const seed = new Uint8Array(hkdfSync("sha256", share, barrierId, info, 32));
  const key = privateKeyFromRaw("ed25519", seed);
  seed.fill(0);
  return key;
}
