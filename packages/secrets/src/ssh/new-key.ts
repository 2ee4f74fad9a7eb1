/** New key pairs, generated outside of the transaction because RSA keys take long. */
import type { KeyObject } from "node:crypto";
import { invalidField } from "@strongroom/logical";
import { newKeyPair } from "../common/key-pair.ts";
import type { KeyFamily } from "./public-key.ts";

export interface KeySpec {
  readonly family: KeyFamily;
  readonly bits: number;
}

export const FAMILIES: Readonly<Record<string, KeyFamily>> = {
  rsa: "rsa",
  "ssh-rsa": "rsa",
  ec: "ecdsa",
  ecdsa: "ecdsa",
  ed25519: "ed25519",
  "ssh-ed25519": "ed25519",
};
const CURVE_BITS = [256, 384, 521];
const RSA_BITS = { min: 2048, default: 4096, max: 8192 } as const;
const ED25519_BITS = 256;

/** `type`: a name of OpenSSH, or `rsa`, `ec` or `ed25519`. `bits`: 0 for the default. Throws `LogicalError`. */
export function keySpecOf(type: string, bits: number): KeySpec {
  const [, curve] = /^ecdsa-sha2-nistp(256|384|521)$/.exec(type) ?? [];
  if (curve !== undefined) return { family: "ecdsa", bits: Number(curve) };
  const family = Object.hasOwn(FAMILIES, type) ? FAMILIES[type] : undefined;
  switch (family) {
    case undefined:
      throw invalidField(`unknown ssh key pair algorithm: ${type}; use rsa, ec or ed25519`);
    case "ed25519":
      return { family, bits: ED25519_BITS };
    case "ecdsa":
      if (bits !== 0 && !CURVE_BITS.includes(bits)) throw invalidField("key_bits of ec must be 256, 384 or 521");
      return { family, bits: bits || ED25519_BITS };
    case "rsa":
      if (bits !== 0 && (bits < RSA_BITS.min || bits > RSA_BITS.max)) {
        throw invalidField(`key_bits of rsa must be from ${RSA_BITS.min} to ${RSA_BITS.max}`);
      }
      return { family, bits: bits || RSA_BITS.default };
  }
}

export async function generateKey({ family, bits }: KeySpec): Promise<KeyObject> {
  return (await newKeyPair(family === "ecdsa" ? "ec" : family, bits)).privateKey;
}
