/** Signs and verifies the items of one request with one key. */
import { constants, sign, verify } from "node:crypto";
import { type Fields, invalid, refused } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import { decodeBase64, fromBase64 } from "../base64.ts";
import { comparableVersion, MISSING_CONTEXT, type NamedKey } from "../encryption/encryption.ts";
import { HASH_NAMES, type HashFunction, hashFunction } from "../hashes.ts";
import { readVersion } from "../keys/key-rows.ts";
import { isSeeded, supportsSigning } from "../keys/key-types.ts";
import type { VersionKey } from "../keys/version-key.ts";
import { segmentOf } from "../optional-segment.ts";
import { parseVersionedText, versionedText } from "../versioned-text.ts";
import { type DigestSigner, loadDigestSigner } from "./ecdsa-signature.ts";
import { maxSaltBytes, signDigestPss, signDigestV15, verifyDigestPss, verifyDigestV15 } from "./rsa-signature.ts";

export const SIGNATURE_FIELDS = {
  hash_algorithm: {
    type: "string",
    choices: [...HASH_NAMES, "none"] as readonly string[],
    description:
      "The hash function: sha2-256 (default), another of the sha2 and sha3 family, sha1 or none. Ed25519 and ML-DSA ignore it.",
  },
  algorithm: { type: "string", aliases: ["hash_algorithm"], description: "Older name of hash_algorithm." },
  prehashed: {
    type: "bool",
    description: "Whether the input is a hash already. Ed25519 and ML-DSA ignore it.",
    default: false,
  },
  signature_algorithm: {
    type: "string",
    choices: ["pss", "pkcs1v15"],
    description: "The padding of RSA signatures: pss or pkcs1v15.",
    default: "pss",
  },
  marshaling_algorithm: {
    type: "string",
    choices: ["asn1", "jws"],
    description: "The encoding of signatures: asn1, or jws for signatures as in JSON Web Tokens.",
    default: "asn1",
  },
  salt_length: {
    type: "string",
    description:
      "The salt length of PSS: auto, hash or a number of bytes. With auto, signatures have the longest salt, and verify with any.",
    default: "auto",
  },
  signature_context: {
    type: "string",
    lacking: "refused",
    description: "There is no Ed25519ctx or Ed25519ph: put the context into the input.",
  },
} as const;

interface Options {
  /** Undefined: the input is signed as it is. */
  readonly hash: HashFunction | undefined;
  readonly prehashed: boolean;
  /** The padding of RSA signatures. Other keys ignore it. */
  readonly algorithm: string;
  readonly jws: boolean;
  /** Undefined: the longest when signing, any when verifying. */
  readonly saltBytes: number | undefined;
}

export class Signing {
  readonly #key: NamedKey;
  readonly #options: Options;
  readonly #digests: DigestSigner | undefined;

  private constructor(key: NamedKey, options: Options, digests: DigestSigner | undefined) {
    this.#key = key;
    this.#options = options;
    this.#digests = digests;
  }

  /** `purpose` is for errors: "signing" or "verification". Throws `LogicalError`. */
  static async of(key: NamedKey, options: Options, purpose: string): Promise<Signing> {
    const { type } = key.settings;
    if (!supportsSigning(type)) {
      throw refused(`key type ${type.name} does not support ${purpose}`);
    }
    if (type.family === "rsa" && options.algorithm !== "pss" && options.algorithm !== "pkcs1v15") {
      throw refused(`unsupported rsa signature algorithm ${options.algorithm.slice(0, 64)}`);
    }
    const digests = options.prehashed && type.family === "ecdsa" ? await loadDigestSigner(type) : undefined;
    return new Signing(key, options, digests);
  }

  /** `requested` is a version, or 0 for the latest. Throws `LogicalError`. */
  sign(
    input: Uint8Array,
    requested: number,
    context: string | undefined,
    entropy: Entropy,
  ): { readonly version: number; readonly signature: string; readonly publicKey?: string } {
    const { settings, name, storage } = this.#key;
    const version = comparableVersion(this.#key, requested, "signing");
    const stored = readVersion(storage, name, version);
    if (!stored.hasSecret) {
      throw refused("requested version for signing does not contain a private part");
    }
    const key = this.#keyFor(stored, context);
    const signature = Buffer.from(this.#sign(key, input, entropy));
    const text = signature.toString(this.#options.jws ? "base64url" : "base64");
    const derived = settings.derived ? { publicKey: Buffer.from(key.publicKey).toString("base64") } : undefined;
    return { version, signature: versionedText(version, text), ...derived };
  }

  /** Throws `LogicalError` for a text that is no signature of this key. */
  verify(input: Uint8Array, given: string, context: string | undefined): boolean {
    const { settings, name, storage } = this.#key;
    const { version, text } = parseVersionedText(given, settings, "invalid signature");
    const signature = this.#options.jws ? fromBase64Url(text) : decodeBase64(text);
    if (signature === undefined) throw invalid("invalid base64 signature value");
    const key = this.#keyFor(readVersion(storage, name, version), context);
    return this.#verify(key, input, signature);
  }

  #keyFor(key: VersionKey, context = ""): VersionKey {
    if (!this.#key.settings.derived) return key;
    if (context === "") throw invalid(MISSING_CONTEXT);
    return key.deriveSigningKey(fromBase64(context));
  }

  #sign({ type, privateObject: key }: VersionKey, input: Uint8Array, entropy: Entropy): Uint8Array {
    const { hash, prehashed, algorithm, jws, saltBytes } = this.#options;
    if (isSeeded(type)) return sign(null, input, key);
    if (prehashed) checkDigest(hash, input, type.family === "rsa");
    if (type.family === "ecdsa") {
      if (this.#digests !== undefined) return this.#digests.sign(key, input, jws ? "compact" : "der");
      return sign(hash?.name, input, { key, dsaEncoding: jws ? "ieee-p1363" : "der" });
    }
    if (algorithm !== "pss" || hash === undefined) {
      if (prehashed) return signDigestV15(key, hash, input);
      return sign(hash?.name, input, { key, padding: constants.RSA_PKCS1_PADDING });
    }
    const longest = maxSaltBytes(key, hash);
    const saltLength = saltBytes ?? longest;
    if (saltLength > longest) throw invalid(`requested salt length ${saltLength} is invalid: at most ${longest}`);
    if (prehashed) return signDigestPss(key, hash, input, entropy.bytes(saltLength));
    return sign(hash.name, input, { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength });
  }

  #verify({ type, publicObject: key }: VersionKey, input: Uint8Array, signature: Uint8Array): boolean {
    const { hash, prehashed, algorithm, jws, saltBytes } = this.#options;
    if (isSeeded(type)) return verify(null, input, key, signature);
    if (prehashed) checkDigest(hash, input, type.family === "rsa");
    if (type.family === "ecdsa") {
      if (!jws && signature[0] !== 0x30) throw invalid("supplied signature is invalid");
      if (this.#digests !== undefined) return this.#digests.verify(key, input, signature, jws ? "compact" : "der");
      return verify(hash?.name, input, { key, dsaEncoding: jws ? "ieee-p1363" : "der" }, signature);
    }
    if (algorithm !== "pss" || hash === undefined) {
      if (prehashed) return verifyDigestV15(key, hash, input, signature);
      return verify(hash?.name, input, { key, padding: constants.RSA_PKCS1_PADDING }, signature);
    }
    if (prehashed) return verifyDigestPss(key, hash, input, signature, saltBytes);
    const saltLength = saltBytes ?? constants.RSA_PSS_SALTLEN_AUTO;
    return verify(hash.name, input, { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength }, signature);
  }
}

/** Throws `LogicalError`. */
export function signatureOptions(fields: Fields<typeof SIGNATURE_FIELDS>): Options {
  const name = hashNameOf(fields);
  const hash = hashFunction(name);
  if (hash === undefined && name !== "none")
    throw invalid(`invalid hash algorithm ${JSON.stringify(name.slice(0, 64))}`);
  const marshaling = fields.get("marshaling_algorithm");
  if (marshaling !== "asn1" && marshaling !== "jws") {
    throw invalid(`invalid marshaling type ${JSON.stringify(marshaling.slice(0, 64))}`);
  }
  const algorithm = fields.get("signature_algorithm") || "pss";
  const prehashed = fields.get("prehashed");
  if (hash === undefined && (!prehashed || algorithm !== "pkcs1v15")) {
    throw invalid("hash_algorithm=none requires both prehashed=true and signature_algorithm=pkcs1v15");
  }
  return {
    hash,
    prehashed,
    algorithm,
    jws: marshaling === "jws",
    saltBytes: saltBytes(fields.get("salt_length"), hash),
  };
}

/** Returns the name of the hash function. One in the path takes precedence. */
export function hashNameOf(fields: Fields<typeof SIGNATURE_FIELDS>): string {
  return segmentOf(fields, "urlalgorithm") ?? fields.get("hash_algorithm") ?? fields.get("algorithm") ?? "sha2-256";
}

/** As in Vault, 0 is another name of auto, and -1 of hash. */
function saltBytes(text: string, hash: HashFunction | undefined): number | undefined {
  if (text === "auto" || text === "0") return undefined;
  if (text === "hash" || text === "-1") return hash?.bytes;
  if (!/^-?[0-9]{1,6}$/.test(text)) {
    throw invalid(`salt length neither 'auto', 'hash', nor an int: ${text.slice(0, 64)}`);
  }
  if (Number(text) < 0) throw invalid(`salt length is invalid: ${text}`);
  return Number(text);
}

function checkDigest(hash: HashFunction | undefined, input: Uint8Array, isRsa: boolean): void {
  if (input.length === 0) throw invalid("the input is empty, and prehashed needs a hash");
  if (isRsa && hash !== undefined && input.length !== hash.bytes) {
    throw invalid(`the input has ${input.length} bytes, and a hash of ${hash.name} has ${hash.bytes}`);
  }
}

function fromBase64Url(text: string): Buffer | undefined {
  return /^[A-Za-z0-9_-]*$/.test(text) && text.length % 4 !== 1 ? Buffer.from(text, "base64url") : undefined;
}
