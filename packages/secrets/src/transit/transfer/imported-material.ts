/** Key material that a client brings, checked against the type that it claims. */

import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { invalid, readPemField } from "@strongroom/logical";
import { copyBytes, type Entropy, NO_BYTES } from "@strongroom/runtime";
import { plainPem } from "@strongroom/x509/pem";
import { isSeeded, type KeyType } from "../keys/key-types.ts";
import { CURVES, derMaterial } from "../keys/new-material.ts";
import { rawPublicKey, seededMaterial, seedOf } from "../keys/seeded-key.ts";
import type { KeyMaterial } from "../keys/version-key.ts";

const HMAC_KEY_BYTES = 32;
const MAX_HMAC_BYTES = 512;

/** `target` is raw for symmetric keys, and PKCS#8 in DER for others. Throws `LogicalError`. */
export function importedSecret(type: KeyType, target: Uint8Array, entropy: Entropy): KeyMaterial {
  if (type.family === "aead" || type.family === "hmac") {
    const fits =
      type.family === "aead"
        ? target.length === type.keyBytes
        : target.length >= HMAC_KEY_BYTES && target.length <= MAX_HMAC_BYTES;
    if (!fits) throw invalid(`invalid key size ${target.length} bytes for key type ${type.name}`);
    const secret = copyBytes(target);
    const hmacKey = type.family === "hmac" ? secret : entropy.bytes(HMAC_KEY_BYTES);
    return { hmacKey, secret, publicKey: NO_BYTES };
  }
  const key = parsed(() => createPrivateKey({ key: Buffer.from(target), format: "der", type: "pkcs8" }));
  checkType(type, key);
  const hmacKey = entropy.bytes(HMAC_KEY_BYTES);
  if (!isSeeded(type)) return { hmacKey, ...derMaterial(key) };
  const seed = parsed(() => seedOf(key));
  return { hmacKey, ...seededMaterial(type, seed) };
}

/** A key that encrypts or verifies only. Throws `LogicalError`. */
export function importedPublic(type: KeyType, pem: string, entropy: Entropy): KeyMaterial {
  if (type.family === "aead" || type.family === "hmac") {
    throw invalid("provided type does not support public_key import");
  }
  const plain = plainPem(readPemField("public_key", pem, ["public key", "certificate", "private key"]));
  const key = parsed(() => createPublicKey({ key: plain, format: "pem" }));
  checkType(type, key);
  const publicKey = isSeeded(type) ? rawPublicKey(type, key) : copyBytes(key.export({ format: "der", type: "spki" }));
  return { hmacKey: entropy.bytes(HMAC_KEY_BYTES), secret: NO_BYTES, publicKey };
}

function parsed<T>(parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    throw invalid("error parsing asymmetric key: expected PKCS#8 or a public key in PEM", cause);
  }
}

function checkType(type: KeyType, { asymmetricKeyType: kind, asymmetricKeyDetails: details }: KeyObject): void {
  const fits =
    type.family === "rsa"
      ? kind === "rsa" && details?.modulusLength === type.bits
      : type.family === "ecdsa"
        ? kind === "ec" && details?.namedCurve === CURVES[type.curve]
        : isSeeded(type) && kind === type.kind;
  if (!fits) throw invalid(`invalid key type: expected ${type.name}`);
}
