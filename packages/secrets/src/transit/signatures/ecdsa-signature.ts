/**
 * ECDSA signatures of a hash that the client computed. Node's interface hashes by itself, so these are the work of
 * noble's curves, which are loaded at the first use.
 */
import type { KeyObject } from "node:crypto";
import { orUndefined } from "@strongroom/runtime";
import type { EcdsaKeyType } from "../keys/key-types.ts";

type EcdsaEncoding = "der" | "compact";

/** Signs and verifies with one key. */
export interface DigestSigner {
  sign(key: KeyObject, digest: Uint8Array, format: EcdsaEncoding): Uint8Array;
  verify(key: KeyObject, digest: Uint8Array, signature: Uint8Array, format: EcdsaEncoding): boolean;
}

/** Any `s` is accepted, as OpenSSL does; the nonce follows from key and digest (RFC 6979). */
const PLAIN = { prehash: false, lowS: false } as const;

export async function loadDigestSigner({ curve }: EcdsaKeyType): Promise<DigestSigner> {
  const { p256, p384, p521 } = await import("@noble/curves/nist.js");
  const ecdsa = { "P-256": p256, "P-384": p384, "P-521": p521 }[curve];
  return {
    sign: (key, digest, format) => {
      const secret = Buffer.from(String(key.export({ format: "jwk" }).d), "base64url");
      const signature = ecdsa.sign(digest, secret, { ...PLAIN, format });
      secret.fill(0);
      return signature;
    },
    verify: (key, digest, signature, format) => {
      const { x = "", y = "" } = key.export({ format: "jwk" });
      const point = Buffer.concat([Uint8Array.of(4), Buffer.from(x, "base64url"), Buffer.from(y, "base64url")]);
      return orUndefined(() => ecdsa.verify(signature, digest, point, { ...PLAIN, format })) ?? false;
    },
  };
}
