/** `keys/:name/import` and `import_version`: keys that were made elsewhere. */

import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { fromBase64 } from "../base64.ts";
import { CONTEXT, NAME, nameOf } from "../fields.ts";
import { addVersion, createKey, readSettings, readVersion, requireUsable, writeVersion } from "../keys/key-rows.ts";
import { firstVersion, type KeySettings } from "../keys/key-settings.ts";
import { KEY_TYPE_NAMES, type KeyType, keyTypeOf, supportsDerivation } from "../keys/key-types.ts";
import { NEW_KEY } from "../keys/new-key.ts";
import { AUTO_ROTATE_PERIOD, checkAutoRotate } from "../keys/path-key-config.ts";
import { type KeyMaterial, VersionKey } from "../keys/version-key.ts";
import { importedPublic, importedSecret } from "./imported-material.ts";
import { OAEP_HASH, oaepHashOf, unwrapKey } from "./wrapped-key.ts";
import { requireWrappingKey } from "./wrapping-key.ts";

const KEY_FIELDS = {
  name: NAME,
  ciphertext: {
    type: "string",
    secret: true,
    size: "medium",
    description:
      "The wrapped key in base64: an AES-256 key, encrypted with RSA-OAEP for wrapping_key, then the key itself, wrapped with that AES key (RFC 5649).",
    default: "",
  },
  hash_function: OAEP_HASH,
  public_key: {
    type: "string",
    size: "medium",
    description: "A public key in PEM, in place of ciphertext, for a key that only verifies or encrypts.",
    default: "",
  },
} as const satisfies FieldSchemas;

const IMPORT_FIELDS = {
  ...KEY_FIELDS,
  type: { type: "string", choices: KEY_TYPE_NAMES, description: "The type of the key.", default: "aes256-gcm96" },
  derived: { type: "bool", description: "Whether each context has a key of its own.", default: false },
  exportable: { type: "bool", description: "Whether the key may be exported. Cannot be revoked.", default: false },
  allow_plaintext_backup: {
    type: "bool",
    description: "Whether the key may be saved to a backup. Cannot be revoked.",
    default: false,
  },
  allow_rotation: { type: "bool", description: "Whether the server may make new versions.", default: false },
  auto_rotate_period: AUTO_ROTATE_PERIOD,
  context: CONTEXT,
} as const satisfies FieldSchemas;

const VERSION_FIELDS = {
  ...KEY_FIELDS,
  version: {
    type: "int",
    description: "A version whose private part is imported after its public one. Otherwise a new version is added.",
    default: 0,
  },
} as const satisfies FieldSchemas;

export const pathImport: PathDefinition = definePath({
  pattern: "keys/:name/import",
  effect: { class: "key", also: "keys/:name" },
  form: { common: ["type", "ciphertext", "public_key"] },
  fields: IMPORT_FIELDS,
  operations: {
    update: { summary: "Import a key.", handler: (context, _request, fields) => importKey(context, fields) },
  },
  synopsis: "Imports keys.",
  description: "Ciphertexts and signatures that were made with the key elsewhere are valid here.",
});

export const pathImportVersion: PathDefinition = definePath({
  pattern: "keys/:name/import_version",
  effect: { class: "key", also: "keys/:name" },
  fields: VERSION_FIELDS,
  operations: {
    update: {
      summary: "Import a version of an imported key.",
      handler: (context, _request, fields) => importVersion(context, fields),
    },
  },
  synopsis: "Imports versions of imported keys.",
  description: "The type is that of the key.",
});

function importKey(context: RequestContext, fields: Fields<typeof IMPORT_FIELDS>): LogicalResponse {
  const { storage, nowMs } = context;
  const name = nameOf(fields);
  const type = keyTypeOf(fields.get("type"));
  const derived = fields.get("derived");
  if (derived && (!supportsDerivation(type) || fields.get("ciphertext") === "")) {
    throw invalid(`key derivation is not supported for this import of a key of type ${type.name}`);
  }
  const autoRotateSeconds = checkAutoRotate(fields.get("auto_rotate_period") ?? 0);
  const importedRotation = fields.get("allow_rotation");
  if (autoRotateSeconds > 0 && !importedRotation) {
    throw invalid("an imported key with auto_rotate_period needs allow_rotation");
  }
  if (readSettings(storage, name) !== undefined) {
    throw refused("a key with this name exists: add a version to it with import_version");
  }
  const material = givenMaterial(context, type, fields);
  const settings = {
    ...NEW_KEY,
    type,
    derived,
    exportable: fields.get("exportable"),
    allowPlaintextBackup: fields.get("allow_plaintext_backup"),
    autoRotateSeconds,
    keyBytes: type.family === "hmac" ? material.secret.length : 0,
    imported: true,
    importedRotation,
  };
  createKey(storage, name, settings, { material, createdMs: Math.floor(nowMs) });
  return { kind: "empty" };
}

function importVersion(context: RequestContext, fields: Fields<typeof VERSION_FIELDS>): LogicalResponse {
  const { storage, nowMs } = context;
  const name = nameOf(fields);
  const missing = `no key found with name ${name}; to import a new key, use the import/ endpoint`;
  const settings = requireUsable(storage, name, missing);
  if (!settings.imported) {
    throw refused("this key was generated here, so it takes no imported version");
  }
  const material = givenMaterial(context, settings.type, fields);
  const completed = versionToComplete(context, name, settings, material, fields.get("version"));
  if (completed === undefined) addVersion(storage, name, settings, { material, createdMs: Math.floor(nowMs) });
  else {
    const { hmacKey, publicKey } = readVersion(storage, name, completed);
    if (!equalBytes(publicKey, material.publicKey)) {
      throw refused(`the private key does not belong to the public key of version ${completed}`);
    }
    writeVersion(storage, name, completed, new VersionKey(settings.type, { ...material, hmacKey }));
  }
  return { kind: "empty" };
}

/** The version to which a private key is added: the requested one, or the latest if only its public key is known. */
function versionToComplete(
  { storage }: RequestContext,
  name: string,
  settings: KeySettings,
  { secret }: KeyMaterial,
  requested: number,
): number | undefined {
  const version = requested === 0 ? settings.latestVersion : requested;
  const exists = version >= firstVersion(settings) && version <= settings.latestVersion;
  if (exists && secret.length > 0 && !readVersion(storage, name, version).hasSecret) return version;
  if (requested === 0) return undefined;
  throw refused(`version ${requested} is not one that lacks its private key`);
}

function givenMaterial(
  { storage, entropy }: RequestContext,
  type: KeyType,
  fields: Fields<typeof KEY_FIELDS>,
): KeyMaterial {
  const oaepHash = oaepHashOf(fields.get("hash_function"));
  const ciphertext = fields.get("ciphertext");
  if (ciphertext === "") return importedPublic(type, fields.get("public_key"), entropy);
  const wrapped = fromBase64(ciphertext);
  const own = requireWrappingKey(storage).privateObject;
  const target = unwrapKey(wrapped, own, oaepHash);
  const material = importedSecret(type, target, entropy);
  target.fill(0);
  return material;
}
