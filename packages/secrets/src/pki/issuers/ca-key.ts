/** The key of a new CA: generated and stored, or one that the mount has. */
import { type FieldSchema, type Fields, invalid, noEffect, type RequestContext } from "@strongroom/logical";
import { KEY_TYPES, type KeyPair, keySpecOf, privateKeyOf } from "@strongroom/x509";
import { newKey, prepareKey } from "../issuance/new-key.ts";
import { KEYS } from "./directory.ts";
import { importKey } from "./import.ts";
import { readKey, type StoredKey } from "./key-row.ts";

const MANAGED_KEY = noEffect("string", "Only keys of the type kms use it, which is refused.");

export const CA_KEY_FIELDS = {
  key_type: {
    type: "string",
    choices: KEY_TYPES as readonly string[],
    description: "The type of the key: rsa, ec or ed25519.",
    default: "rsa",
  },
  key_bits: { type: "int", description: "The size of the key; 0 for 2048 (rsa) or 256 (ec).", default: 0 },
  key_name: { type: "string", description: "A name that can be used in place of the key's id.", default: "" },
  key_ref: { type: "string", description: "The id or name of an existing key.", default: "default" },
  managed_key_id: MANAGED_KEY as FieldSchema,
  managed_key_name: MANAGED_KEY as FieldSchema,
} as const;

export const KEY_SOURCE_FIELD = {
  type: "string",
  choices: ["internal", "exported", "existing"],
  description: "internal: a new key. exported: a new key, which is also returned. existing: the key of key_ref.",
  default: "existing",
} as const;

export const revealsKey = (captures: ReadonlyMap<string, string>): boolean => captures.get("exported") === "exported";

export const CA_KEY_CONDITIONS = [
  { when: "exported", is: ["internal", "exported"], fields: ["key_type", "key_bits", "key_name"] },
  { when: "exported", is: ["existing"], fields: ["key_ref"] },
  { when: "key_type", is: ["rsa", "ec"], fields: ["key_bits"] },
] as const;

type Given = Fields<typeof CA_KEY_FIELDS>;

export function prepareCaKey(fields: Given): Promise<unknown> {
  return prepareKey(keySpecOf(fields.get("key_type"), fields.get("key_bits")));
}

/**
 * Returns the new or existing key of a CA, or undefined if a new key must be prepared first. Throws `LogicalError` for
 * invalid settings.
 */
export async function caKey(
  context: RequestContext,
  source: string,
  fields: Given,
): Promise<{ readonly key: StoredKey; readonly exported?: KeyPair } | undefined> {
  const { storage } = context;
  if (source === "existing") return { key: readKey(storage, KEYS.require(storage, fields.get("key_ref")).id) };
  if (source === "kms") throw invalid("keys in a key service are not supported; use internal, exported or existing");
  if (source !== "internal" && source !== "exported")
    throw invalid("the path must end in internal, exported or existing");
  const pair = newKey(context, keySpecOf(fields.get("key_type"), fields.get("key_bits")));
  if (pair === undefined) return undefined;
  const { id } = await importKey(context, privateKeyOf(pair.secret), fields.get("key_name"));
  const key = readKey(storage, id);
  if (source === "exported") return { key, exported: pair };
  return { key };
}
