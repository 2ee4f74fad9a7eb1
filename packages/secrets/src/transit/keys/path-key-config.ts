/** `keys/:name/config`: changes the settings of a key. */
import { definePath, type FieldSchemas, type Fields, invalid, type PathDefinition, refused } from "@strongroom/logical";
import { NAME, nameOf } from "../fields.ts";
import { keyReply } from "./key-reply.ts";
import { requireSettings, writeSettings } from "./key-rows.ts";
import type { KeySettings } from "./key-settings.ts";

export const AUTO_ROTATE_PERIOD = {
  type: "duration",
  description: "The age at which the next use of the key rotates it: 0 for never, or at least 1h.",
} as const;

export const PAUSED_KEY = {
  type: "bool",
  description: "Whether another server still rotates the key, so that it rotates neither by its period nor on request.",
} as const;

const FIELDS = {
  name: NAME,
  min_decryption_version: { type: "int", description: "The lowest version that decrypts and verifies." },
  min_encryption_version: {
    type: "int",
    description: "The lowest version that encrypts and signs; 0 for the latest only.",
  },
  deletion_allowed: { type: "bool", description: "Whether the key may be deleted." },
  exportable: { type: "bool", description: "Whether the key may be exported. Cannot be revoked." },
  allow_plaintext_backup: { type: "bool", description: "Whether the key may be saved to a backup. Cannot be revoked." },
  allow_unused_context: {
    type: "bool",
    description:
      "Whether the key accepts input that binds nothing: a context for an HMAC or for a key without derivation, or a context or associated_data beside batch_input. It also accepts a repeated creation with another type or derivation.",
  },
  auto_rotate_period: AUTO_ROTATE_PERIOD,
  paused: PAUSED_KEY,
} as const satisfies FieldSchemas;

const MIN_PERIOD_SECONDS = 3600;

export const pathKeyConfig: PathDefinition = definePath({
  pattern: "keys/:name/config",
  effect: { class: "setting", also: "keys/:name" },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Change the settings that are given; the others stay.",
      handler: ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const before = requireSettings(storage, name, `no existing key named ${name} could be found`);
        const settings = changed(before, fields);
        writeSettings(storage, name, settings);
        return keyReply(storage, name, settings);
      },
    },
  },
  synopsis: "Configures a key.",
  description: "Versions below the minimum stay stored until they are trimmed.",
});

/** Validates a period of automatic rotation. Throws `LogicalError` for one that is too short. */
export function checkAutoRotate(seconds: number): number {
  if (seconds === 0 || seconds >= MIN_PERIOD_SECONDS) return seconds;
  throw invalid("auto_rotate_period is too short: give one hour or more, or 0 for no rotation");
}

function changed(before: KeySettings, fields: Fields<typeof FIELDS>): KeySettings {
  const decryption = fields.get("min_decryption_version");
  const minDecryptionVersion =
    decryption === undefined
      ? before.minDecryptionVersion
      : Math.max(1, checkVersion(before, decryption, "decryption"));
  const encryption = fields.get("min_encryption_version");
  const minEncryptionVersion =
    encryption === undefined ? before.minEncryptionVersion : checkVersion(before, encryption, "encryption");
  if (minEncryptionVersion !== 0 && minEncryptionVersion < minDecryptionVersion) {
    throw refused(
      `min_encryption_version ${minEncryptionVersion} is below min_decryption_version ${minDecryptionVersion}, so new ciphertexts might not decrypt`,
    );
  }
  if (minDecryptionVersion < before.minAvailableVersion) {
    throw refused("min decryption version should not be less than min available version");
  }
  const period = fields.get("auto_rotate_period");
  return {
    ...before,
    minDecryptionVersion,
    minEncryptionVersion,
    deletionAllowed: fields.get("deletion_allowed") ?? before.deletionAllowed,
    exportable: before.exportable || fields.get("exportable") === true,
    allowPlaintextBackup: before.allowPlaintextBackup || fields.get("allow_plaintext_backup") === true,
    allowUnusedContext: fields.get("allow_unused_context") ?? before.allowUnusedContext,
    autoRotateSeconds: period === undefined ? before.autoRotateSeconds : checkAutoRotate(period),
    paused: (fields.get("paused") ?? before.paused) || undefined,
  };
}

function checkVersion({ latestVersion }: KeySettings, version: number, purpose: string): number {
  if (version < 0) throw invalid(`min ${purpose} version cannot be negative`);
  if (version <= latestVersion) return version;
  throw refused(`cannot set min ${purpose} version of ${version}, latest key version is ${latestVersion}`);
}
