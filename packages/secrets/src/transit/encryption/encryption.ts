/** Encrypts and decrypts the items of one request with one key. */
import { createHmac } from "node:crypto";
import { invalid, type LogicalError, type LogicalStorage, refused } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import { decodeBase64, fromBase64 } from "../base64.ts";
import type { Item, Items } from "../batch.ts";
import { readVersion } from "../keys/key-rows.ts";
import { firstVersion, isLost, isUnaccepted, type KeySettings } from "../keys/key-settings.ts";
import { type AeadKeyType, supportsEncryption } from "../keys/key-types.ts";
import { refuseUnusedContext } from "../keys/unused-context.ts";
import type { VersionKey } from "../keys/version-key.ts";
import { parseVersionedText, versionedText } from "../versioned-text.ts";
import { openAead, sealAead, sealedOverhead } from "./aead.ts";
import { decryptRsa, encryptRsa } from "./rsa.ts";

export interface NamedKey {
  readonly storage: Pick<LogicalStorage, "decoded">;
  readonly name: string;
  readonly settings: KeySettings;
}

type Circumstances = Pick<Item, "context" | "associated_data" | "nonce" | "padding_scheme">;

const HMAC_KEY_BYTES = 32;
const NOT_DERIVED =
  "this key has no derivation, so the ciphertext would open with any context: use associated_data or a key with derived=true";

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

  /** Throws `LogicalError` for a batch whose ciphertexts would not be bound to what the request gives beside it. */
  checkBatch({ unbound }: Items): void {
    if (unbound === undefined) return;
    refuseUnusedContext(this.#key, `${unbound} binds nothing beside batch_input: set it in each item`);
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
    const version = convergent
      ? comparableVersion(this.#key, requested, "encryption")
      : versionToUse(settings, requested, "encryption");
    // A nonce that comes twice would reveal the key stream. Convergent keys compute theirs, and ignore the client's.
    if ((circumstances.nonce ?? "") !== "" && !convergent) throw invalid("provided nonce not allowed for this key");
    this.#check(circumstances);
    if (circumstances.context && !settings.derived) refuseUnusedContext(this.#key, NOT_DERIVED);
    const key = this.#version(version);
    const sealed =
      type.family === "aead"
        ? this.#seal(type, key, plaintext, circumstances, entropy)
        : encryptRsa(key, plaintext, circumstances.padding_scheme, associatedDataOf(circumstances));
    return { ciphertext: versionedText(version, sealed.toString("base64")), key_version: version };
  }

  /** Throws `LogicalError`. */
  decrypt(ciphertext: string, circumstances: Circumstances): Buffer {
    const { settings } = this.#key;
    const { type } = settings;
    const { version, text } = parseVersionedText(ciphertext, settings, "invalid ciphertext");
    const sealed = decodeBase64(text);
    if (sealed === undefined) throw invalid("invalid ciphertext: could not decode base64");
    this.#check(circumstances);
    const key = this.#version(version);
    if (type.family !== "aead")
      return decryptRsa(key, sealed, circumstances.padding_scheme, associatedDataOf(circumstances));
    if (sealed.length < sealedOverhead(type)) throw invalid("invalid ciphertext length");
    const [secret] = this.#keysFor(type, key, circumstances);
    const plaintext = openAead(type, { key: secret, associatedData: associatedDataOf(circumstances), sealed });
    if (plaintext === undefined) throw invalid("cipher: message authentication failed");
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

  #check({ context = "", padding_scheme: padding }: Circumstances): void {
    if (padding && padding !== "oaep" && this.#key.settings.type.family === "aead")
      throw refused("only an RSA key takes a padding_scheme");
    if (this.#key.settings.derived && context === "") throw invalid(MISSING_CONTEXT);
  }

  #version(version: number): VersionKey {
    return this.#versions.getOrInsertComputed(version, () => readVersion(this.#key.storage, this.#key.name, version));
  }
}

export const MISSING_CONTEXT: string = "missing 'context': this key is derived, so each request needs one";

/** The version that `requested` names; 0 is the latest. `purpose` is a noun for errors. Throws `LogicalError`. */
export function versionToUse(settings: KeySettings, requested: number, purpose: string): number {
  const { latestVersion, minEncryptionVersion } = settings;
  if (requested === 0) return latestVersion;
  const what = `requested version for ${purpose}`;
  if (requested < 0) throw invalid(`${what} is negative`);
  const refuse = (why: string): LogicalError => refused(`${what} is ${why}`);
  if (requested > latestVersion) throw refuse("higher than the latest key version");
  if (isLost(settings, requested)) throw refuse("one that a restore has lost");
  if (requested < Math.max(minEncryptionVersion, firstVersion(settings))) {
    throw refuse(`less than the minimum ${purpose} key version`);
  }
  return requested;
}

/** Works like `versionToUse`, for a result that clients compare with earlier ones, or check with a public key that they have. */
export function comparableVersion({ name, settings }: NamedKey, requested: number, purpose: string): number {
  if (!isUnaccepted(settings)) return versionToUse(settings, requested, purpose);
  const { latestVersion: own, remoteVersions } = settings;
  if (remoteVersions === undefined) return versionToUse(settings, requested || own - 1, purpose);
  throw refused(
    `${purpose} with ${name} would not match the old server, which alone has version ${remoteVersions}: ` +
      `import that key, or accept version ${own} by writing min_encryption_version=${own} to keys/${name}/config`,
  );
}

function associatedDataOf({ associated_data: text }: Circumstances): Buffer | undefined {
  return text === undefined || text === "" ? undefined : fromBase64(text, "unable to decode associated_data: ");
}
