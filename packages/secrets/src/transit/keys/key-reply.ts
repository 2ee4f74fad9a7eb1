/** The description of a key in responses. Members are sorted by name, as in Go's maps. */
import { createPublicKey } from "node:crypto";
import { formatTimestamp, type JsonValue, type LogicalResponse, type RowReader } from "@strongroom/logical";
import { toPem } from "@strongroom/x509/pem";
import { type PublicVersion, readPublicVersions, readVersion } from "./key-rows.ts";
import { type CopyInfo, isLost, type KeySettings } from "./key-settings.ts";
import { isSeeded, type KeyType, supportsDerivation, supportsEncryption, supportsSigning } from "./key-types.ts";

type Members = Readonly<Record<string, JsonValue>>;

/**
 * `context` selects the public keys that a derived Ed25519 key has for it; without one they are empty. The response
 * has no key material.
 */
export function keyReply(
  storage: RowReader,
  name: string,
  settings: KeySettings,
  context?: Uint8Array,
): LogicalResponse {
  const { type, derived, convergent, imported, backup, restore } = settings;
  const data: Members = {
    allow_plaintext_backup: settings.allowPlaintextBackup,
    ...(settings.allowUnusedContext && { allow_unused_context: true }),
    auto_rotate_period: settings.autoRotateSeconds,
    ...(backup && { backup_info: copyReply(backup) }),
    // -1 means that each version has its own; all of them have the newest.
    ...(derived && { convergent_encryption: convergent }),
    ...(convergent && { convergent_encryption_version: -1 }),
    deletion_allowed: settings.deletionAllowed,
    derived,
    exportable: settings.exportable,
    imported_key: imported,
    ...(imported && { imported_key_allow_rotation: settings.importedRotation }),
    ...(derived && { kdf: "hkdf_sha256" }),
    ...(type.family === "hmac"
      ? { key_size: settings.keyBytes }
      : { keys: versions(storage, name, settings, context) }),
    latest_version: settings.latestVersion,
    ...(settings.lostVersions && { lost_versions: settings.lostVersions }),
    min_available_version: settings.minAvailableVersion,
    min_decryption_version: settings.minDecryptionVersion,
    min_encryption_version: settings.minEncryptionVersion,
    name,
    ...(settings.paused && { paused: true }),
    ...(settings.remoteVersions !== undefined && { remote_versions: settings.remoteVersions }),
    ...(settings.ownFrom !== undefined && { first_own_version: settings.ownFrom }),
    ...(restore && { restore_info: copyReply(restore) }),
    soft_deleted: settings.softDeleted,
    supports_decryption: supportsEncryption(type),
    supports_derivation: supportsDerivation(type),
    supports_encryption: supportsEncryption(type),
    supports_signing: supportsSigning(type),
    type: type.name,
  };
  return { kind: "data", data };
}

function copyReply({ timeMs, version }: CopyInfo): JsonValue {
  return { time: formatTimestamp(timeMs), version };
}

function versions(
  storage: RowReader,
  name: string,
  settings: KeySettings,
  context: Uint8Array | undefined,
): ReadonlyMap<string, JsonValue> {
  const { type, derived, minDecryptionVersion } = settings;
  const derivedPublicKey = ({ version }: PublicVersion): string => {
    const key = context && readVersion(storage, name, version).deriveSigningKey(context);
    return key === undefined ? "" : Buffer.from(key.publicKey).toString("base64");
  };
  const replies = new Map<string, JsonValue>();
  for (const version of readPublicVersions(storage, name)) {
    if (version.version < minDecryptionVersion || isLost(settings, version.version)) continue;
    const number = String(version.version);
    if (type.family === "aead") replies.set(number, Math.floor(version.createdMs / 1000));
    else {
      replies.set(number, {
        certificate_chain: chainText(version.certificates ?? []),
        creation_time: formatTimestamp(version.createdMs),
        hybrid_public_key: "",
        name: type.family === "ecdsa" ? type.curve : type.name,
        public_key: derived ? derivedPublicKey(version) : publicKeyText(type, version.publicKey),
      });
    }
  }
  return replies;
}

/** `publicKey` as it is stored, in base64. Raw keys are shown as they are, others in PEM. */
export function publicKeyText(type: KeyType, publicKey: string): string {
  if (isSeeded(type)) return publicKey;
  const key = createPublicKey({ key: Buffer.from(publicKey, "base64"), format: "der", type: "spki" });
  return String(key.export({ format: "pem", type: "spki" }));
}

/** Certificates in DER and base64 as PEM blocks, without a line break at the end. */
export function chainText(certificates: readonly string[]): string {
  return certificates
    .map((der) => toPem("CERTIFICATE", Buffer.from(der, "base64")))
    .join("")
    .trimEnd();
}
