/** Encrypts and decrypts the items of one request with one key. */
import { constants, createHmac, privateDecrypt, publicEncrypt } from "node:crypto";
import { LogicalError, type LogicalStorage, refused } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import { decodeBase64, fromBase64 } from "../base64.ts";
import type { Item } from "../batch.ts";
import { readVersion } from "../keys/key-rows.ts";
import { firstVersion, isLost, type KeySettings } from "../keys/key-settings.ts";
import { type AeadKeyType, supportsEncryption } from "../keys/key-types.ts";
import type { VersionKey } from "../keys/version-key.ts";
import { parseVersionedText, versionedText } from "../versioned-text.ts";
import { openAead, sealAead, sealedOverhead } from "./aead.ts";

export interface NamedKey {
  readonly storage: Pick<LogicalStorage, "decoded">;
  readonly name: string;
  readonly settings: KeySettings;
}

type Circumstances = Pick<Item, "context" | "associated_data" | "nonce">;

/**
 * PKCS #1 (RFC 8017) §7.1. The label is the associated data: release 0.2 refuses that for RSA keys, whereas it would
 * ignore a field of its own.
 */
const OAEP = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha256" } as const;
const HMAC_KEY_BYTES = 32;

export class Encryption {
  readonly #key: NamedKey;
  readonly #versions = new Map<number, VersionKey>();

  /** Throws `LogicalError` for a key that does not encrypt. */
  constructor(key: NamedKey) {
    this.#key = key;
    const { type } = key.settings;
    if (!supportsEncryption(type)) {
      throw refused(`message encryption not supported for key type ${type.name}`);
    }
  }

  /** `requested` is a version, or 0 for the latest. Throws `LogicalError`. */
  encrypt(
    plaintext: Uint8Array,
    requested: number,
    circumstances: Circumstances,
    entropy: Entropy,
  ): { readonly ciphertext: string; readonly key_version: number } {
    const { settings } = this.#key;
    const { type, convergent } = settings;
    const version = versionToUse(settings, requested, "encryption");
    // A nonce that comes twice would reveal the key stream. Convergent keys compute theirs, and ignore the client's.
    if ((circumstances.nonce ?? "") !== "" && !convergent) {
      throw new LogicalError("invalid_request", "provided nonce not allowed for this key");
    }
    this.#check(circumstances);
    const key = this.#version(version);
    const sealed =
      type.family === "aead"
        ? this.#seal(type, key, plaintext, circumstances, entropy)
        : encryptRsa(key, plaintext, associatedDataOf(circumstances));
    return { ciphertext: versionedText(version, sealed.toString("base64")), key_version: version };
  }

  /** Throws `LogicalError`. */
  decrypt(ciphertext: string, circumstances: Circumstances): Buffer {
    const { settings } = this.#key;
    const { type } = settings;
    const { version, text } = parseVersionedText(ciphertext, settings, "invalid ciphertext");
    const sealed = decodeBase64(text);
    if (sealed === undefined) throw new LogicalError("invalid_request", "invalid ciphertext: could not decode base64");
    this.#check(circumstances);
    const key = this.#version(version);
    if (type.family !== "aead") return decryptRsa(key, sealed, associatedDataOf(circumstances));
    if (sealed.length < sealedOverhead(type)) throw new LogicalError("invalid_request", "invalid ciphertext length");
    const [secret] = this.#keysFor(type, key, circumstances);
    const plaintext = openAead(type, { key: secret, associatedData: associatedDataOf(circumstances), sealed });
    if (plaintext === undefined) throw new LogicalError("invalid_request", "cipher: message authentication failed");
    return plaintext;
  }

  #seal(
    type: AeadKeyType,
    version: VersionKey,
    plaintext: Uint8Array,
    circumstances: Circumstances,
    entropy: Entropy,
  ): Buffer {
    const [key, hmacKey] = this.#keysFor(type, version, circumstances);
    const nonce =
      hmacKey === undefined
        ? entropy.bytes(type.nonceBytes)
        : createHmac("sha256", hmacKey).update(plaintext).digest().subarray(0, type.nonceBytes);
    return sealAead(type, { key, nonce, associatedData: associatedDataOf(circumstances), plaintext });
  }

  /** The key for the context, and for convergent encryption the key from which nonces follow. */
  #keysFor(type: AeadKeyType, key: VersionKey, { context = "" }: Circumstances): [Uint8Array, Uint8Array?] {
    const { derived, convergent } = this.#key.settings;
    if (!derived) return [key.secret];
    const { keyBytes } = type;
    const keys = key.derive(fromBase64(context), convergent ? keyBytes + HMAC_KEY_BYTES : keyBytes);
    return convergent ? [keys.subarray(0, keyBytes), keys.subarray(keyBytes)] : [keys];
  }

  #check({ context = "" }: Circumstances): void {
    if (this.#key.settings.derived && context === "") throw new LogicalError("invalid_request", MISSING_CONTEXT);
  }

  #version(version: number): VersionKey {
    let key = this.#versions.get(version);
    if (key === undefined) {
      key = readVersion(this.#key.storage, this.#key.name, version);
      this.#versions.set(version, key);
    }
    return key;
  }
}

export const MISSING_CONTEXT: string = "missing 'context': this key is derived, so each request needs one";

/** The version that `requested` names; 0 is the latest. `purpose` is a noun for errors. Throws `LogicalError`. */
export function versionToUse(settings: KeySettings, requested: number, purpose: string): number {
  const { latestVersion, minEncryptionVersion } = settings;
  if (requested === 0) return latestVersion;
  const what = `requested version for ${purpose}`;
  if (requested < 0) throw new LogicalError("invalid_request", `${what} is negative`);
  const refuse = (why: string): LogicalError => refused(`${what} is ${why}`);
  if (requested > latestVersion) throw refuse("higher than the latest key version");
  if (isLost(settings, requested)) throw refuse("one that a restore has lost");
  if (requested < Math.max(minEncryptionVersion, firstVersion(settings))) {
    throw refuse(`less than the minimum ${purpose} key version`);
  }
  return requested;
}

function associatedDataOf({ associated_data: text }: Circumstances): Buffer | undefined {
  return text === undefined || text === "" ? undefined : fromBase64(text, "unable to decode associated_data: ");
}

function encryptRsa(key: VersionKey, plaintext: Uint8Array, oaepLabel: Buffer | undefined): Buffer {
  try {
    return publicEncrypt({ key: key.publicObject, ...OAEP, ...(oaepLabel && { oaepLabel }) }, plaintext);
  } catch (cause) {
    throw new LogicalError("invalid_request", "the plaintext is too long for the RSA key", { cause });
  }
}

function decryptRsa(key: VersionKey, sealed: Uint8Array, oaepLabel: Buffer | undefined): Buffer {
  if (!key.hasSecret) throw refused("the key has no private part");
  try {
    return privateDecrypt({ key: key.privateObject, ...OAEP, ...(oaepLabel && { oaepLabel }) }, sealed);
  } catch (cause) {
    throw new LogicalError("invalid_request", "failed to RSA decrypt the ciphertext", { cause });
  }
}
