/** `keys` and `keys/:name`: lists, creates, shows and deletes keys. */

import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalError,
  type LogicalResponse,
  listPath,
  NEEDS_PREPARE,
  nameTaken,
  noEffect,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { fromBase64 } from "../base64.ts";
import { CONTEXT, MANAGED_KEY_FIELDS, NAME, nameOf } from "../fields.ts";
import { keyReply } from "./key-reply.ts";
import { createKey, deleteKey, readSettings } from "./key-rows.ts";
import type { KeySettings } from "./key-settings.ts";
import { KEY_TYPE_NAMES, type KeyType, keyTypeOf, supportsDerivation } from "./key-types.ts";
import { NEW_KEY } from "./new-key.ts";
import { newMaterial, prepareRsaKey, versionId } from "./new-material.ts";
import { AUTO_ROTATE_PERIOD, checkAutoRotate } from "./path-key-config.ts";
import { refuseUnusedContext, UNUSED_CONTEXT } from "./unused-context.ts";

const FIELDS = {
  name: NAME,
  type: {
    type: "string",
    choices: KEY_TYPE_NAMES,
    description:
      "The type of the key: aes128-gcm96, aes256-gcm96, chacha20-poly1305, xchacha20-poly1305, ed25519, mldsa-44, mldsa-65, mldsa-87, ecdsa-p256, ecdsa-p384, ecdsa-p521, rsa-2048, rsa-3072, rsa-4096 or hmac.",
    default: "aes256-gcm96",
  },
  derived: { type: "bool", description: "Whether each context has a key of its own.", default: false },
  convergent_encryption: {
    type: "bool",
    description: "Whether equal plaintexts with equal contexts give equal ciphertexts. Requires derived.",
    default: false,
  },
  exportable: { type: "bool", description: "Whether the key may be exported. Cannot be revoked.", default: false },
  allow_plaintext_backup: {
    type: "bool",
    description: "Whether the key may be saved to a backup. Cannot be revoked.",
    default: false,
  },
  key_size: { type: "int", description: "The length of an HMAC key in bytes, from 32 to 512.", default: 0 },
  auto_rotate_period: AUTO_ROTATE_PERIOD,
  context: CONTEXT,
  ...MANAGED_KEY_FIELDS,
  hybrid_key_type_ec: noEffect("string", "Only keys of the type hybrid use it, which is refused."),
  hybrid_key_type_pqc: noEffect("string", "Only keys of the type hybrid use it, which is refused."),
  parameter_set: noEffect("string", "The type of an ML-DSA key names its parameters."),
} as const satisfies FieldSchemas;

const MIN_HMAC_BYTES = 32;
const MAX_HMAC_BYTES = 512;

export const pathKeys: PathDefinition = definePath({
  pattern: "keys/:name",
  object: { noun: "key", list: "keys" },
  openSettings: [UNUSED_CONTEXT],
  trash: {
    // A key may have thousands of rows.
    async restore({ storage }, deleted, { name = "" }) {
      if (readSettings(storage, name) !== undefined) throw nameTaken();
      for (const path of deleted.paths) {
        storage.put(path, present(deleted.get(path), "an entry has the rows that it lists"));
        await storage.pacer.step();
      }
      return [];
    },
  },
  form: {
    common: ["type", "key_size", "auto_rotate_period", "exportable"],
    conditions: [
      { when: "type", is: ["hmac"], fields: ["key_size"] },
      { when: "derived", is: [true], fields: ["convergent_encryption"] },
    ],
  },
  rewrite: "never",
  comparison: { dependsOn: { delete: ["latest_version"] } },
  fields: FIELDS,
  operations: {
    read: {
      summary: "Show the key's settings and public parts.",
      handler: ({ storage }, _request, fields): LogicalResponse => {
        const name = nameOf(fields);
        const settings = readSettings(storage, name);
        if (settings === undefined) return { kind: "not-found" };
        const context = fields.get("context") ?? "";
        return keyReply(storage, name, settings, context === "" ? undefined : fromBase64(context));
      },
    },
    update: {
      summary: "Create the key. An existing key stays as it is.",
      prepare: async (context, _request, fields) => {
        const name = nameOf(fields);
        const type = keyTypeOf(fields.get("type"));
        if (type.family !== "rsa" || readSettings(context.storage, name) !== undefined) return undefined;
        return prepareRsaKey(context, type, versionId(name, 1));
      },
      preparesOnDemand: true,
      handler: (context, _request, fields) => create(context, nameOf(fields), fields),
    },
    delete: {
      summary: "Delete the key, if its settings allow that. The trash keeps it, by default for seven days.",
      handler: async ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const settings = readSettings(storage, name);
        const refuse = (why: string): LogicalError => refused(`error deleting policy ${name}: ${why}`);
        if (settings === undefined) throw refuse("could not delete key; not found");
        if (!settings.deletionAllowed) throw refuse("deletion is not allowed for this key");
        await deleteKey(storage, name, settings);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Manages keys.",
  description: "Key material is made here and does not leave the server, unless the key is exportable.",
});

export const pathKeyList: PathDefinition = listPath({ pattern: "keys", folder: "keys/", what: "keys" });

function create(context: RequestContext, name: string, fields: Fields<typeof FIELDS>): LogicalResponse {
  const { storage, entropy, nowMs, prepared } = context;
  const type = keyTypeOf(fields.get("type"));
  const derived = fields.get("derived");
  const convergent = fields.get("convergent_encryption");
  const keyBytes = fields.get("key_size");
  checkCombination(type, { derived, convergent, keyBytes });
  const autoRotateSeconds = checkAutoRotate(fields.get("auto_rotate_period") ?? 0);
  const existing = readSettings(storage, name);
  if (existing !== undefined) {
    const lacking = [
      ...(fields.has("type") && type.name !== existing.type.name ? [`type=${type.name}`] : []),
      ...(derived && !existing.derived ? ["derived=true"] : []),
      ...(convergent && !existing.convergent ? ["convergent_encryption=true"] : []),
    ];
    if (lacking.length > 0) {
      const problem = `the key exists without ${lacking.join(" and ")}, which cannot be changed: choose another name`;
      refuseUnusedContext({ name, settings: existing }, problem);
    }
    return keyReply(storage, name, existing);
  }
  const material = newMaterial(type, { entropy, keyBytes, prepared, purpose: versionId(name, 1) });
  if (material === undefined) return NEEDS_PREPARE;
  const first = { material, createdMs: Math.floor(nowMs) };
  const given = {
    ...NEW_KEY,
    type,
    derived,
    convergent,
    keyBytes,
    autoRotateSeconds,
    exportable: fields.get("exportable"),
    allowPlaintextBackup: fields.get("allow_plaintext_backup"),
  };
  return keyReply(storage, name, createKey(storage, name, given, first));
}

/** Throws `LogicalError` if the settings of a new key do not fit its type or each other. */
export function checkCombination(
  type: KeyType,
  { derived, convergent, keyBytes }: Pick<KeySettings, "derived" | "convergent" | "keyBytes">,
): void {
  if (convergent && !derived) throw invalid("convergent encryption requires derivation to be enabled");
  if (derived && !supportsDerivation(type)) {
    throw invalid(`a key of the type ${type.name} can be neither derived nor convergent`);
  }
  if (convergent && type.family !== "aead") {
    throw invalid(`convergent encryption not supported for keys of type ${type.name}`);
  }
  if (type.family !== "hmac") {
    if (keyBytes !== 0) throw invalid(`key_size is not valid for algorithm ${type.name}`);
  } else if (keyBytes < MIN_HMAC_BYTES || keyBytes > MAX_HMAC_BYTES) {
    throw invalid(`invalid key size for HMAC key, must be between ${MIN_HMAC_BYTES} and ${MAX_HMAC_BYTES} bytes`);
  }
}
