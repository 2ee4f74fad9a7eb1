/** Reads backups of Vault, OpenBao and this server. They come from a client, so everything is checked. */
import { createPrivateKey, createPublicKey } from "node:crypto";
import {
  DEFAULT_JSON_LIMITS,
  JsonError,
  type JsonNode,
  LogicalError,
  parseInteger,
  parseJson,
} from "@strongroom/logical";
import { concatBytes, copyBytes, equalBytes, NO_BYTES } from "@strongroom/runtime";
import { decodeBase64 } from "../base64.ts";
import { numberToBytes } from "../big-number.ts";
import { MAX_VERSIONS, type PublicVersion } from "../keys/key-rows.ts";
import type { CopyInfo, KeySettings } from "../keys/key-settings.ts";
import { type EcdsaKeyType, isSeeded, type KeyType, keyTypeOf, keyTypeOfCode } from "../keys/key-types.ts";
import { derMaterial, ecdsaFromScalar } from "../keys/new-material.ts";
import { checkCombination } from "../keys/path-keys.ts";
import { SEED_BYTES, seededMaterial } from "../keys/seeded-key.ts";
import type { KeyMaterial } from "../keys/version-key.ts";
import { CONVERGENT_VERSION, KDF_HKDF, VAULT_HMAC } from "./encode-backup.ts";
import { importedPublic } from "./imported-material.ts";

export interface RestoredKey {
  readonly name: string;
  readonly settings: KeySettings;
  /** All that there are, ascending. */
  readonly versions: readonly RestoredVersion[];
}

interface RestoredVersion {
  readonly shown: PublicVersion;
  readonly material: KeyMaterial;
}

const MAX_DIGITS = 2000;
/** A key with the most versions has each of them twice. */
const LIMITS = { ...DEFAULT_JSON_LIMITS, maxStrings: 200_000 };

/** Decodes the backup of a key. Throws `LogicalError` for an invalid one. */
export function decodeBackup(text: string): RestoredKey {
  const root = jsonOf(text);
  const policy = new Members(root.get("policy"));
  const archive = new Members(root.get("archived_keys")).list("keys");
  const type = typeOf(policy);
  const derived = policy.flag("derived");
  const convergent = policy.flag("convergent_encryption");
  const keyBytes = type.family === "hmac" ? policy.integer("key_size") : 0;
  checkCombination(type, { derived, convergent, keyBytes });
  if (derived && policy.integer("kdf") !== KDF_HKDF) throw invalid("its key derivation function is not supported");
  const latestVersion = policy.integer("latest_version");
  const first = policy.integer("archive_min_version");
  const minAvailableVersion = policy.integer("min_available_version");
  const lowest = Math.max(1, minAvailableVersion);
  if (latestVersion < lowest || latestVersion - lowest >= MAX_VERSIONS) throw invalid("its versions are out of range");
  const active = new Members(policy.node("keys"));
  const versions: RestoredVersion[] = [];
  for (let version = lowest; version <= latestVersion; version++) {
    const entry = active.node(String(version)) ?? archive[version - first];
    versions.push(versionOf(type, version, new Members(entry), convergent));
  }
  const minDecryptionVersion = Math.max(1, policy.integer("min_decryption_version"));
  const minEncryptionVersion = policy.integer("min_encryption_version");
  if (minDecryptionVersion < lowest || minDecryptionVersion > latestVersion || minEncryptionVersion > latestVersion) {
    throw invalid("its minimum versions are out of range");
  }
  return {
    name: policy.text("name"),
    versions,
    settings: {
      type,
      derived,
      convergent,
      keyBytes,
      latestVersion,
      minAvailableVersion,
      minDecryptionVersion,
      minEncryptionVersion,
      allowUnusedContext: !policy.flag("refuse_unused_context"),
      exportable: policy.flag("exportable"),
      allowPlaintextBackup: policy.flag("allow_plaintext_backup"),
      deletionAllowed: policy.flag("deletion_allowed"),
      softDeleted: policy.flag("soft_deleted"),
      autoRotateSeconds: Number(policy.number("auto_rotate_period") / 1_000_000_000n),
      rotatedMs: versions.at(-1)?.shown.createdMs ?? 0,
      imported: policy.flag("Imported"),
      importedRotation: policy.flag("AllowImportedKeyRotation"),
      ...(policy.has("backup_info") && { backup: copyInfoOf(new Members(policy.node("backup_info"))) }),
    },
  };
}

function copyInfoOf(info: Members): CopyInfo {
  return { timeMs: Date.parse(info.text("time")) || 0, version: info.integer("version") };
}

function jsonOf(text: string): JsonNode {
  const bytes = decodeBase64(text);
  if (bytes === undefined) throw new LogicalError("invalid_request", "the backup is not in base64");
  try {
    const root = parseJson(bytes, LIMITS).object();
    if (root !== undefined) return root;
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
  }
  throw invalid("it is no JSON object");
}

function typeOf(policy: Members): KeyType {
  const code = policy.integer("type");
  if (code === VAULT_HMAC && policy.integer("key_size") > 0) return keyTypeOf("hmac");
  const type = keyTypeOfCode(code);
  if (type === undefined) throw invalid("its key type is not supported");
  return type;
}

function versionOf(type: KeyType, version: number, entry: Members, convergent: boolean): RestoredVersion {
  if (convergent && entry.integer("convergent_version") !== CONVERGENT_VERSION) {
    throw invalid("it has an older form of convergent encryption, which is not supported");
  }
  const hmacKey = entry.bytes("hmac_key");
  let material: KeyMaterial;
  try {
    material = { hmacKey, ...partsOf(type, entry) };
  } catch (cause) {
    if (cause instanceof LogicalError) throw cause;
    throw invalid(`version ${version} holds no valid key`, cause);
  }
  const created = Date.parse(entry.text("time"));
  const certificates = entry.list("certificate_chain");
  const shown = {
    version,
    createdMs: Number.isFinite(created) && created > 0 ? created : entry.integer("creation_time") * 1000,
    publicKey: Buffer.from(material.publicKey).toString("base64"),
    ...(certificates.length > 0 && { certificates: certificates.map((text) => text.asString() ?? "") }),
  };
  return { shown, material };
}

function partsOf(type: KeyType, entry: Members): Omit<KeyMaterial, "hmacKey"> {
  switch (type.family) {
    case "aead":
    case "hmac":
      return symmetric(type, entry.bytes("key"));
    case "ed25519":
    case "mldsa": {
      const key = entry.bytes("key");
      if (key.length === 0) return publicPart(type, entry);
      const parts = seededMaterial(type, key.subarray(0, SEED_BYTES));
      if (!equalBytes(parts.secret, key)) throw invalid("a private key does not belong to its public key");
      return parts;
    }
    case "ecdsa":
      return entry.has("ec_d") ? ecdsaFromScalar(type, scalarOf(type, entry)) : publicPart(type, entry);
    case "rsa":
      return rsaParts(entry);
  }
}

function symmetric(type: KeyType, secret: Uint8Array): Omit<KeyMaterial, "hmacKey"> {
  if (type.family === "aead" ? secret.length !== type.keyBytes : secret.length < 32) {
    throw invalid("a key has the wrong length");
  }
  return { secret, publicKey: NO_BYTES };
}

/** Of a key whose public part alone was imported. */
function publicPart(type: KeyType, entry: Members): Omit<KeyMaterial, "hmacKey"> {
  const text = entry.text("public_key");
  if (isSeeded(type)) {
    const publicKey = copyBytes(decodeBase64(text) ?? NO_BYTES);
    if (publicKey.length !== type.publicBytes) throw invalid("a public key has the wrong length");
    return { secret: NO_BYTES, publicKey };
  }
  const { publicKey } = importedPublic(type, text, { bytes: (length) => new Uint8Array(length) });
  return { secret: NO_BYTES, publicKey };
}

function scalarOf({ fieldBytes }: EcdsaKeyType, entry: Members): Uint8Array {
  const bytes = numberToBytes(entry.number("ec_d"));
  if (bytes.length > fieldBytes) throw invalid("a private key is out of range");
  return concatBytes([new Uint8Array(fieldBytes - bytes.length), bytes]);
}

function rsaParts(entry: Members): Omit<KeyMaterial, "hmacKey"> {
  const text = (value: bigint): string => numberToBytes(value).toString("base64url");
  if (!entry.has("rsa_key")) {
    const numbers = new Members(entry.node("rsa_public_key"));
    const jwk = { kty: "RSA", n: text(numbers.number("N")), e: text(numbers.number("E")) };
    const key = createPublicKey({ format: "jwk", key: jwk });
    return { secret: NO_BYTES, publicKey: copyBytes(key.export({ format: "der", type: "spki" })) };
  }
  const numbers = new Members(entry.node("rsa_key"));
  const [p, q] = numbers.list("Primes").map((node) => numberOf(node));
  const d = numbers.number("D");
  if (p === undefined || q === undefined || p < 3n || q < 3n) throw invalid("an RSA key lacks its primes");
  const key = createPrivateKey({
    format: "jwk",
    key: {
      kty: "RSA",
      n: text(numbers.number("N")),
      e: text(numbers.number("E")),
      d: text(d),
      p: text(p),
      q: text(q),
      dp: text(d % (p - 1n)),
      dq: text(d % (q - 1n)),
      qi: text(new Members(numbers.node("Precomputed")).number("Qinv")),
    },
  });
  return derMaterial(key);
}

/** An object whose members are read with the type that they must have. Null counts as absent. */
class Members {
  readonly #node: JsonNode;

  constructor(node: JsonNode | undefined) {
    if (node === undefined || !node.isObject()) throw invalid("a part of it is missing");
    this.#node = node;
  }

  has(name: string): boolean {
    return this.node(name) !== undefined;
  }

  node(name: string): JsonNode | undefined {
    const node = this.#node.get(name);
    return node === undefined || node.isNull() ? undefined : node;
  }

  /** Empty if absent. */
  list(name: string): readonly JsonNode[] {
    const node = this.node(name);
    if (node === undefined) return [];
    if (node.kind !== "array") throw invalid(`${name} is no list`);
    return node.elements();
  }

  /** False if absent. */
  flag(name: string): boolean {
    return this.node(name)?.asBoolean() === true;
  }

  /** 0 if absent. */
  integer(name: string): number {
    const node = this.node(name);
    const value = node === undefined ? 0 : parseInteger(node.asNumberText());
    if (value === undefined) throw invalid(`${name} is no whole number`);
    return value;
  }

  /** 0 if absent. */
  number(name: string): bigint {
    const node = this.node(name);
    return node === undefined ? 0n : numberOf(node);
  }

  /** "" if absent. */
  text(name: string): string {
    return this.node(name)?.asString() ?? "";
  }

  /** In base64; empty if absent. */
  bytes(name: string): Uint8Array {
    const bytes = decodeBase64(this.text(name));
    if (bytes === undefined) throw invalid(`${name} is not in base64`);
    return copyBytes(bytes);
  }
}

function numberOf(node: JsonNode): bigint {
  const digits = node.asNumberText() ?? "";
  if (digits.length > MAX_DIGITS || !/^[0-9]+$/.test(digits)) throw invalid("a number of a key is out of range");
  return BigInt(digits);
}

function invalid(why: string, cause?: unknown): LogicalError {
  return new LogicalError("invalid_request", `the backup cannot be restored: ${why}`, { cause });
}
