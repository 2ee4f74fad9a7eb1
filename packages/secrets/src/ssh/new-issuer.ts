/** Generates or imports the key of a CA: shared by `config/ca` and `issuers/import`. */
import { createPublicKey, type KeyObject } from "node:crypto";
import { type Fields, LogicalError, type RequestContext } from "@strongroom/logical";
import { importedId } from "@strongroom/logical/bridge";
import { toUuid } from "@strongroom/runtime";
import { addIssuer, changeIssuer, findIssuer, type Issuer, readIssuers } from "./issuer-rows.ts";
import { generateKey, keySpecOf } from "./new-key.ts";
import { parsePrivateKey } from "./private-key.ts";
import { isSameKey, parsePublicKey, publicKeyOf, publicKeyText } from "./public-key.ts";

export const KEY_FIELDS = {
  private_key: {
    type: "string",
    secret: true,
    size: "medium",
    description: "The private key to import, without a passphrase.",
  },
  public_key: {
    type: "string",
    size: "medium",
    description: "The public key that belongs to it. Reads return this text.",
  },
  generate_signing_key: {
    type: "bool",
    description: "Generate a key pair (default: unless one is given).",
  },
  key_type: {
    type: "string",
    choices: ["ssh-rsa", "ec", "ed25519"],
    description: "The type of a new key: rsa, ec or ed25519, or OpenSSH's name.",
    default: "ssh-rsa",
  },
  key_bits: { type: "int", description: "The bits of a new rsa or ec key; 0 for the default.", default: 0 },
} as const;

/** Generates or parses the key of a new issuer. Throws `LogicalError` for invalid settings. */
export async function prepareKey(fields: Fields<typeof KEY_FIELDS>): Promise<KeyObject> {
  return givenKey(fields) ?? generateKey(keySpecOf(fields.get("key_type"), fields.get("key_bits")));
}

/**
 * Adds an issuer with the result of `prepareKey`, unless an issuer has that key. Either way the issuer gets the client's
 * text of the public key: Terraform's provider replaces a CA whose text it does not read back. Throws `LogicalError`.
 */
export function importIssuer(
  { storage, entropy, prepared }: RequestContext,
  fields: Fields<typeof KEY_FIELDS>,
  name: string,
  givenId?: string,
): { readonly issuer: Issuer; readonly isNew: boolean } {
  const key = prepared as KeyObject;
  const publicKey = publicKeyOf(key);
  const text = fields.get("public_key") || publicKeyText(publicKey);
  const existing = readIssuers(storage).issuers.find((each) => isSameKey(parsePublicKey(each.public_key), publicKey));
  if (existing !== undefined) return { issuer: changeIssuer(storage, existing, { public_key: text }), isNew: false };
  const id = importedId(givenId, (each) => findIssuer(storage, each) !== undefined) ?? toUuid(entropy.bytes(16));
  const issuer = { issuer_id: id, issuer_name: name, public_key: text };
  addIssuer(storage, issuer, key);
  return { issuer, isNew: true };
}

/** Undefined if the server generates the key. Throws `LogicalError`. */
function givenKey(fields: Fields<typeof KEY_FIELDS>): KeyObject | undefined {
  const [secret, shown] = [fields.get("private_key") ?? "", fields.get("public_key") ?? ""];
  const generate = fields.get("generate_signing_key") ?? (secret === "" && shown === "");
  if (generate) {
    if (secret === "" && shown === "") return undefined;
    throw new LogicalError("invalid_request", "give either generate_signing_key=true or a key pair, not both");
  }
  if (secret === "") throw new LogicalError("invalid_request", "missing private_key");
  if (shown === "") throw new LogicalError("invalid_request", "missing public_key");
  const key = parsePrivateKey(secret);
  if (!isSameKey(parsePublicKey(shown), publicKeyOf(createPublicKey(key)))) {
    throw new LogicalError("invalid_request", "public_key does not belong to private_key");
  }
  return key;
}
