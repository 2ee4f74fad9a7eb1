/**
 * New key material from the request's entropy. RSA keys take too long for a request thread, so their generation is left
 * to an operation's `prepare`.
 */
import { createECDH, createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import type { PrepareContext } from "@strongroom/logical";
import { compareBytes, copyBytes, type Entropy, fromHex, NO_BYTES } from "@strongroom/runtime";
import { newKeyPair } from "../../common/key-pair.ts";
import type { EcdsaKeyType, KeyType, RsaKeyType } from "./key-types.ts";
import { type KeyParts, SEED_BYTES, seededMaterial } from "./seeded-key.ts";
import type { KeyMaterial } from "./version-key.ts";

/** An RSA key that a `prepare` has generated, for one version of one key. */
export interface PreparedRsaKey extends KeyParts {
  /** See `versionId`. */
  readonly purpose: string;
  readonly bits: number;
}

const HMAC_KEY_BYTES = 32;

/** SEC 2 §2: the order of each curve's base point. */
const ORDERS: Readonly<Record<EcdsaKeyType["curve"], Uint8Array>> = {
  "P-256": fromHex("ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551"),
  "P-384": fromHex("ffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf581a0db248b0a77aecec196accc52973"),
  "P-521": fromHex(
    "01fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409",
  ),
};

export const CURVES: Readonly<Record<EcdsaKeyType["curve"], string>> = {
  "P-256": "prime256v1",
  "P-384": "secp384r1",
  "P-521": "secp521r1",
};

/** Names a version for `PreparedRsaKey`, so that no other version gets the same key. */
export function versionId(name: string, version: number): string {
  return `${name}/${version}`;
}

/** Keys that are being generated: requests that wait for the same version share the work. */
const pending = new Map<string, Promise<PreparedRsaKey>>();

export function prepareRsaKey(
  { mount }: Pick<PrepareContext, "mount">,
  { bits }: Pick<RsaKeyType, "bits">,
  purpose: string,
): Promise<PreparedRsaKey> {
  const id = `${mount.uuid}/${bits}/${purpose}`;
  return pending.getOrInsertComputed(id, () =>
    newKeyPair("rsa", bits)
      .then(({ privateKey }) => ({ purpose, bits, ...derMaterial(privateKey) }))
      .finally(() => pending.delete(id)),
  );
}

interface MaterialSource {
  readonly entropy: Entropy;
  readonly keyBytes: number;
  readonly prepared: unknown;
  readonly purpose: string;
}

/**
 * `keyBytes` is the length of an HMAC key. Returns undefined if the type needs an RSA key and `prepared` is
 * not one for this `purpose`.
 */
export function newMaterial(
  type: KeyType,
  { entropy, keyBytes, prepared, purpose }: MaterialSource,
): KeyMaterial | undefined {
  if (type.family === "hmac") {
    const secret = entropy.bytes(keyBytes);
    return { hmacKey: secret, secret, publicKey: NO_BYTES };
  }
  const hmacKey = entropy.bytes(HMAC_KEY_BYTES);
  switch (type.family) {
    case "aead":
      return { hmacKey, secret: entropy.bytes(type.keyBytes), publicKey: NO_BYTES };
    case "ed25519":
    case "mldsa":
      return { hmacKey, ...seededMaterial(type, entropy.bytes(SEED_BYTES)) };
    case "ecdsa":
      return { hmacKey, ...ecdsaMaterial(type, entropy) };
    case "rsa": {
      const key = prepared as PreparedRsaKey | undefined;
      if (key?.purpose !== purpose || key.bits !== type.bits) return undefined;
      return { hmacKey, secret: key.secret, publicKey: key.publicKey };
    }
  }
}

/** Draws private scalars until one is in range (FIPS 186-5 §A.2.2). */
function ecdsaMaterial(type: EcdsaKeyType, entropy: Entropy): KeyParts {
  const { curve, fieldBytes } = type;
  const order = ORDERS[curve];
  for (;;) {
    const scalar = entropy.bytes(fieldBytes);
    if (curve === "P-521") scalar[0] = (scalar[0] as number) & 1;
    if (compareBytes(scalar, order) < 0 && scalar.some((byte) => byte !== 0)) return ecdsaFromScalar(type, scalar);
  }
}

/** Builds an ECDSA key from its private scalar. Throws if `scalar` is not in the curve's range. */
export function ecdsaFromScalar({ curve, fieldBytes }: EcdsaKeyType, scalar: Uint8Array): KeyParts {
  const pair = createECDH(CURVES[curve]);
  pair.setPrivateKey(scalar);
  const point = pair.getPublicKey();
  const base64url = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64url");
  const key = createPrivateKey({
    format: "jwk",
    key: {
      kty: "EC",
      crv: curve,
      d: base64url(scalar),
      x: base64url(point.subarray(1, 1 + fieldBytes)),
      y: base64url(point.subarray(1 + fieldBytes)),
    },
  });
  return derMaterial(key);
}

/** Returns an RSA or ECDSA key as it is stored. */
export function derMaterial(key: KeyObject): KeyParts {
  return {
    secret: copyBytes(key.export({ format: "der", type: "pkcs8" })),
    publicKey: copyBytes(createPublicKey(key).export({ format: "der", type: "spki" })),
  };
}
