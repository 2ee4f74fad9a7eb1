/**
 * Encrypts shares and root tokens to custodians' OpenPGP keys, in the format of Vault's commands. The library is loaded
 * with the first key.
 */
import { asError, present, type SecretBytes, trimEnd } from "@strongroom/runtime";
import type { Key } from "openpgp";
import { InvalidPgpKeyError } from "./errors.ts";
import { hexText } from "./share-text.ts";

export interface PgpKey {
  /** The public key without armor. */
  readonly bytes: Uint8Array;
  /** The fingerprint in lower-case hexadecimal. */
  readonly fingerprint: string;
}

/** More than the largest keys with many signatures. */
const KEY_BYTES_MAX = 64 * 1024;

/**
 * Parses a public key: binary in base64, as Vault's commands send it, or armored. Throws `InvalidPgpKeyError` unless
 * messages can be encrypted to it.
 */
export async function parsePgpKey(text: string): Promise<PgpKey> {
  if (text.length > 2 * KEY_BYTES_MAX) throw new InvalidPgpKeyError("the PGP key is too long");
  const { readKey } = await import("openpgp");
  let key: Key;
  try {
    key = await (text.includes("-----BEGIN PGP")
      ? readKey({ armoredKey: text })
      : readKey({ binaryKey: fromBase64(text) }));
  } catch (cause) {
    if (cause instanceof InvalidPgpKeyError) throw cause;
    throw new InvalidPgpKeyError("the PGP key cannot be read: give a public key in base64", { cause });
  }
  const publicKey = key.toPublic();
  try {
    await publicKey.getEncryptionKey();
  } catch (cause) {
    const reason = asError(cause).message;
    throw new InvalidPgpKeyError(`nothing can be encrypted to the PGP key ${key.getFingerprint()}: ${reason}`, {
      cause,
    });
  }
  return { bytes: publicKey.write(), fingerprint: key.getFingerprint() };
}

/** A binary message that only the owner of `key` can read. The caller keeps `plaintext`. */
export async function encryptToPgpKey(key: Uint8Array, plaintext: Uint8Array): Promise<Uint8Array> {
  const { createMessage, encrypt, readKey } = await import("openpgp");
  const encryptionKeys = await readKey({ binaryKey: key });
  const message = await createMessage({ binary: plaintext });
  return encrypt({ message, encryptionKeys, format: "binary" });
}

/** Each share in hexadecimal, as Vault does, encrypted to the key at its place. The caller wipes the shares. */
export async function encryptShares(shares: readonly SecretBytes[], keys: readonly PgpKey[]): Promise<Uint8Array[]> {
  const messages: Uint8Array[] = [];
  for (const [i, share] of shares.entries()) {
    const text = hexText(share.expose());
    messages.push(await encryptToPgpKey(present(keys[i], "each share has a key").bytes, text));
    text.fill(0);
  }
  return messages;
}

function fromBase64(text: string): Uint8Array {
  const trimmed = text.trim();
  const bytes = Buffer.from(trimmed, "base64");
  const characters = trimEnd(trimmed, "=").length;
  if (bytes.length === 0 || bytes.length !== Math.floor((characters * 3) / 4)) {
    throw new InvalidPgpKeyError("the PGP key is not in base64");
  }
  return new Uint8Array(bytes);
}
