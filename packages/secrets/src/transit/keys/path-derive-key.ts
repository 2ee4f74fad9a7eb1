/** `derive-key/:name`: a symmetric key that two parties agree on by Diffie and Hellman's exchange. */

import { createPublicKey, diffieHellman, type KeyObject } from "node:crypto";
import { definePath, type FieldSchemas, invalid, type PathDefinition, readPemField } from "@strongroom/logical";
import { plainPem } from "@strongroom/x509/pem";
import { versionToUse } from "../encryption/encryption.ts";
import { checkName, NAME, nameOf } from "../fields.ts";
import { importedSecret } from "../transfer/imported-material.ts";
import { addVersion, createKey, readSettings, readVersion, requireUsable } from "./key-rows.ts";
import { AEAD_TYPE_NAMES, keyTypeOf } from "./key-types.ts";
import { NEW_KEY } from "./new-key.ts";
import { hkdf } from "./version-key.ts";

const FIELDS = {
  name: NAME,
  base_key_name: { type: "string", description: "The own private key, of an ecdsa type.", default: "" },
  base_key_version: { type: "int", description: "The version of the base key; 0 for the latest.", default: 0 },
  peer_public_key: { type: "string", size: "medium", description: "The other party's public key in PEM.", default: "" },
  key_derivation_algorithm: {
    type: "string",
    description: "The algorithm of the derivation, which must be ecdh.",
    default: "ecdh",
  },
  derived_key_type: {
    type: "string",
    choices: AEAD_TYPE_NAMES,
    description: "The type of the key: aes128-gcm96, aes256-gcm96, chacha20-poly1305 or xchacha20-poly1305.",
    default: "aes256-gcm96",
  },
} as const satisfies FieldSchemas;

export const pathDeriveKey: PathDefinition = definePath({
  pattern: "derive-key/:name",
  effect: { class: "key", also: "keys/:name" },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Derive a key, as a new one or as a version of one that was derived.",
      handler: ({ storage, entropy, nowMs }, _request, fields) => {
        const name = nameOf(fields);
        const algorithm = fields.get("key_derivation_algorithm");
        if (algorithm !== "ecdh") throw invalid(`key derivation algorithm ${algorithm.slice(0, 64)} not supported`);
        if (fields.get("peer_public_key") === "") throw invalid("peer public key not provided");
        const type = keyTypeOf(fields.get("derived_key_type"));
        if (type.family !== "aead") throw invalid(`unknown key type ${type.name}`);
        const baseName = checkName(fields.get("base_key_name"));
        const base = requireUsable(storage, baseName, "specified base key not found");
        if (base.type.family !== "ecdsa")
          throw invalid(`base key type ${base.type.name} does not support key agreement`);
        const own = readVersion(storage, baseName, versionToUse(base, fields.get("base_key_version"), "derivation"));
        if (!own.hasSecret) throw invalid("the base key has no private part");
        const shared = sharedSecret(own.privateObject, fields.get("peer_public_key"));
        const material = importedSecret(type, hkdf(shared, new Uint8Array(0), type.keyBytes), entropy);
        const added = { material, createdMs: Math.floor(nowMs) };
        const existing = readSettings(storage, name);
        if (existing === undefined) createKey(storage, name, { ...NEW_KEY, type, imported: true }, added);
        else if (existing.imported && existing.type === type) addVersion(storage, name, existing, added);
        else throw invalid(`the key ${name} exists, and is no derived key of type ${type.name}`);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Derives keys from a key agreement.",
  description: "HKDF-SHA256 of the shared secret of ECDH, without salt and info.",
});

function sharedSecret(privateKey: KeyObject, peerPem: string): Buffer {
  const key = plainPem(readPemField("the peer's public key", peerPem, ["public key", "certificate", "private key"]));
  try {
    return diffieHellman({ privateKey, publicKey: createPublicKey({ key, format: "pem" }) });
  } catch (cause) {
    const message = "the peer's public key must be in PEM, and on the curve of the base key";
    throw invalid(message, cause);
  }
}
