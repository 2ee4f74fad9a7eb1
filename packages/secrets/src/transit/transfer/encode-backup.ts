/**
 * A key as a backup: Vault's JSON, with all versions in clear, in base64. The numbers of asymmetric keys are written as
 * digits, however long.
 */
import type { KeyObject } from "node:crypto";
import { encodeJson, formatTimestamp, invalid, type JsonValue, RawJson, refused } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { bytesToNumber } from "../big-number.ts";
import { publicKeyText } from "../keys/key-reply.ts";
import type { PublicVersion } from "../keys/key-rows.ts";
import type { CopyInfo, KeySettings } from "../keys/key-settings.ts";
import type { KeyType } from "../keys/key-types.ts";
import type { VersionKey } from "../keys/version-key.ts";

export interface BackedUpVersion {
  readonly shown: PublicVersion;
  readonly key: VersionKey;
}

type Members = { readonly [key: string]: JsonValue };

/** Vault's numbers of HKDF-SHA256, and of the way that convergent nonces are made. */
export const KDF_HKDF = 1;
export const CONVERGENT_VERSION = 3;

/** Vault's number of HMAC keys, which OpenBao gives to XChaCha20. The lower numbers but 10 mean the same in both. */
export const VAULT_HMAC = 11;

const NO_VERSION: Members = {
  key: null,
  hmac_key: null,
  time: "0001-01-01T00:00:00Z",
  ec_x: null,
  ec_y: null,
  ec_d: null,
  rsa_key: null,
  rsa_public_key: null,
  public_key: "",
  convergent_version: 0,
  creation_time: 0,
  certificate_chain: null,
  external_key_ref: "",
};

/** Returns the number by which a server knows a type. Throws `LogicalError` if it lacks the type. */
export function typeCodeFor(target: string, type: KeyType): number {
  if (target === "openbao") return type.code;
  if (target !== "vault") throw invalid("target must be openbao or vault");
  if (type.family === "hmac") return VAULT_HMAC;
  if (type.code >= VAULT_HMAC) throw refused(`Vault cannot restore a key of the type ${type.name}`);
  return type.code;
}

/** `versions` are all that there are, ascending. */
export function encodeBackup(
  name: string,
  settings: KeySettings,
  versions: readonly BackedUpVersion[],
  typeCode: number,
): string {
  const { type, derived, convergent, minAvailableVersion } = settings;
  const entries = versions.map((version) => [version.shown.version, entryOf(settings, version)] as const);
  const active = entries.filter(([version]) => version >= settings.minDecryptionVersion);
  const policy: Members = {
    name,
    ...(type.family === "hmac" && { key_size: settings.keyBytes }),
    keys: new Map(active.map(([version, entry]) => [String(version), entry])),
    derived,
    kdf: derived ? KDF_HKDF : 0,
    convergent_encryption: convergent,
    // Vault ignores this member.
    ...(!settings.allowUnusedContext && { refuse_unused_context: true }),
    exportable: settings.exportable,
    min_decryption_version: settings.minDecryptionVersion,
    min_encryption_version: settings.minEncryptionVersion,
    latest_version: settings.latestVersion,
    archive_version: settings.latestVersion,
    archive_min_version: minAvailableVersion,
    min_available_version: minAvailableVersion,
    deletion_allowed: settings.deletionAllowed,
    // -1: each version has its own.
    convergent_version: convergent ? -1 : 0,
    type: typeCode,
    backup_info: infoOf(settings.backup),
    restore_info: infoOf(settings.restore),
    allow_plaintext_backup: settings.allowPlaintextBackup,
    version_template: "",
    storage_prefix: "",
    auto_rotate_period: digits(BigInt(settings.autoRotateSeconds) * 1_000_000_000n),
    Imported: settings.imported,
    AllowImportedKeyRotation: settings.importedRotation,
    soft_deleted: settings.softDeleted,
  };
  // The archive is a list that begins with the lowest version that is kept, or with version 0, which never exists.
  const archived = [...(minAvailableVersion === 0 ? [NO_VERSION] : []), ...entries.map(([, entry]) => entry)];
  return Buffer.from(encodeJson({ policy, archived_keys: { keys: archived } })).toString("base64");
}

function infoOf(info: CopyInfo | undefined): JsonValue {
  return info === undefined ? null : { time: formatTimestamp(info.timeMs), version: info.version };
}

function entryOf({ type, convergent }: KeySettings, { shown, key }: BackedUpVersion): Members {
  const common: Members = {
    ...NO_VERSION,
    hmac_key: base64(key.hmacKey),
    time: formatTimestamp(shown.createdMs),
    convergent_version: convergent ? CONVERGENT_VERSION : 0,
    creation_time: Math.floor(shown.createdMs / 1000),
    certificate_chain: shown.certificates ?? null,
  };
  switch (type.family) {
    case "aead":
    case "hmac":
      return { ...common, key: base64(key.secret) };
    case "ed25519":
    case "mldsa":
      return { ...common, key: base64(key.secret), public_key: shown.publicKey };
    case "ecdsa": {
      const { x, y } = numbersOf(key.publicObject);
      const d = key.hasSecret ? numbersOf(key.privateObject).d : null;
      return { ...common, ec_x: x, ec_y: y, ec_d: d, public_key: publicKeyText(type, shown.publicKey) };
    }
    case "rsa": {
      const { n, e } = numbersOf(key.publicObject);
      return { ...common, rsa_key: key.hasSecret ? rsaKey(key.privateObject) : null, rsa_public_key: { N: n, E: e } };
    }
  }
}

function rsaKey(key: KeyObject): Members {
  const { n, e, d, p, q, dp, dq, qi } = numbersOf(key);
  return { N: n, E: e, D: d, Primes: [p, q], Precomputed: { Dp: dp, Dq: dq, Qinv: qi, CRTValues: [] } };
}

const JWK_NUMBERS = ["x", "y", "d", "n", "e", "p", "q", "dp", "dq", "qi"] as const;
type Numbers = Readonly<Record<(typeof JWK_NUMBERS)[number], JsonValue>>;

/** The numbers of a key by their names in RFC 7518 §6; null for those that it does not have. */
function numbersOf(key: KeyObject): Numbers {
  const jwk = key.export({ format: "jwk" });
  const number = (text: string | undefined): JsonValue =>
    text === undefined ? null : digits(bytesToNumber(Buffer.from(text, "base64url")));
  return Object.fromEntries(JWK_NUMBERS.map((name) => [name, number(jwk[name])])) as Numbers;
}

function digits(value: bigint): RawJson {
  return new RawJson(utf8(value.toString()));
}

function base64(bytes: Uint8Array): string | null {
  return bytes.length === 0 ? null : Buffer.from(bytes).toString("base64");
}
