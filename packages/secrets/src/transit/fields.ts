/** Fields that several endpoints declare. */

import { type FieldSchema, type Meaning, noEffect } from "@strongroom/logical";
import { canonicalBase64 } from "./base64.ts";

export { checkName, nameOf } from "../common/name-field.ts";

export const NAME = { type: "string", description: "The name of the key." } as const;

export const CONTEXT = {
  type: "string",
  secret: true,
  meaning: canonicalBase64 as Meaning,
  size: "body",
  description: "The context in base64. Required for a key with derivation, where each context has a key of its own.",
} as const;

export const KEY_VERSION = {
  type: "int",
  description: "The version of the key to use; 0 for the latest.",
} as const;

export const ASSOCIATED_DATA = {
  type: "string",
  size: "body",
  description:
    "Data in base64 that is authenticated, not encrypted. Decryption requires the same. For an RSA key it is the OAEP label.",
} as const;

export const PADDING_SCHEME = {
  type: "string",
  description: "The padding of an RSA key: oaep (default), or pkcs1v15, which cannot detect a wrong ciphertext.",
} as const;

const MANAGED_KEY = noEffect("string", "Only keys of the type managed_key use it, which is refused.");

export const MANAGED_KEY_FIELDS: Readonly<Record<"managed_key_id" | "managed_key_name", FieldSchema>> = {
  managed_key_id: MANAGED_KEY,
  managed_key_name: MANAGED_KEY,
};
