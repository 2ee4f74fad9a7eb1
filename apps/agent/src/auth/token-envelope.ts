/** Encrypts a sink's token for a client's X25519 key, in the format of Vault's `dh_type`. */

import { createCipheriv, createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Entropy } from "@strongroom/runtime";
import { decodeTextLoosely } from "@strongroom/runtime";
import type { SinkEncryption } from "../config/auto-auth-config.ts";
import { AgentError, orFail } from "../errors.ts";

const BYTES = { key: 32, nonce: 12 } as const;

/** Returns the client's public key. Throws `AgentError` until the client has written it. */
export function readClientKey(path: string): Buffer {
  const text = orFail("the sink waits for the client's public key", () => decodeTextLoosely(readFileSync(path)));
  const key = Buffer.from(/"curve25519_public_key"\s*:\s*"([^"]*)"/.exec(text)?.[1] ?? "", "base64");
  if (key.length !== BYTES.key) throw new AgentError(`${path} holds no curve25519_public_key`);
  return key;
}

/** Returns the JSON of the envelope. Each one has a key pair of its own. */
export function sealToken(
  token: string,
  clientKey: Buffer,
  { derivesKey, aad }: SinkEncryption,
  entropy: Entropy,
): string {
  const { privateKey, publicKey } = generateKeyPairSync("x25519");
  const ownKey = Buffer.from(publicKey.export({ format: "jwk" }).x ?? "", "base64url");
  const peer = createPublicKey({
    format: "jwk",
    key: { kty: "OKP", crv: "X25519", x: clientKey.toString("base64url") },
  });
  const shared = diffieHellman({ privateKey, publicKey: peer });
  // Both sides order the public keys by value.
  const [salt, info] = ownKey.compare(clientKey) < 0 ? [ownKey, clientKey] : [clientKey, ownKey];
  const key = derivesKey ? Buffer.from(hkdfSync("sha256", shared, salt, info, BYTES.key)) : shared;
  const nonce = Buffer.from(entropy.bytes(BYTES.nonce));
  const cipher = createCipheriv("aes-256-gcm", key, nonce).setAAD(Buffer.from(aad));
  return JSON.stringify({
    curve25519_public_key: ownKey.toString("base64"),
    nonce: nonce.toString("base64"),
    encrypted_payload: Buffer.concat([cipher.update(token), cipher.final(), cipher.getAuthTag()]).toString("base64"),
  });
}
