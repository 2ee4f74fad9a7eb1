/** Key material as text, for exports. */
import { invalid, type LogicalError, refused } from "@strongroom/logical";
import { chainText } from "../keys/key-reply.ts";
import type { PublicVersion } from "../keys/key-rows.ts";
import { isSeeded, type KeyType, supportsEncryption, supportsSigning } from "../keys/key-types.ts";
import type { VersionKey } from "../keys/version-key.ts";

/** What to export, as in the path. */
export const EXPORT_TYPES = ["encryption-key", "signing-key", "hmac-key", "public-key", "certificate-chain"] as const;
export type ExportType = (typeof EXPORT_TYPES)[number];

/** "": as Vault's older versions did, which depends on the type. */
export type ExportFormat = "" | "raw" | "der" | "pem";

/**
 * Parses the type of an export. Throws `LogicalError` for an unknown export type, or one that keys of this type do not
 * have.
 */
export function exportTypeOf(text: string, type: KeyType): ExportType {
  const wanted = EXPORT_TYPES.find((known) => known === text);
  if (wanted === undefined) throw invalid(`invalid export type: ${text.slice(0, 64)}`);
  if (wanted === "encryption-key" && !supportsEncryption(type)) throw invalid("encryption not supported for the key");
  if (wanted === "signing-key" && !supportsSigning(type)) throw invalid("signing not supported for the key");
  if (wanted === "certificate-chain" && !supportsSigning(type)) {
    throw invalid("certificate chain not supported for keys that do not support signing");
  }
  if (wanted === "public-key" && !supportsSigning(type)) {
    throw invalid(`unknown key type ${type.name} for export type public-key`);
  }
  return wanted;
}

export function exportFormatOf(text: string): ExportFormat {
  if (text === "" || text === "raw" || text === "der" || text === "pem") return text;
  throw invalid(`invalid format: ${text.slice(0, 64)}`);
}

/**
 * Returns a part of a key's version as text. Throws `LogicalError` if this version does not have the part, or not in
 * this format.
 */
export function exportedText(
  key: VersionKey,
  { certificates }: PublicVersion,
  wanted: ExportType,
  format: ExportFormat,
): string {
  switch (wanted) {
    case "hmac-key":
      return rawText(key.hmacKey, format);
    case "certificate-chain":
      if (certificates === undefined) {
        throw refused("selected key version does not have a certificate chain imported");
      }
      return chainText(certificates);
    case "public-key":
      return publicText(key, format);
    case "encryption-key":
    case "signing-key":
      return secretText(key, format);
  }
}

function secretText(key: VersionKey, format: ExportFormat): string {
  const { type } = key;
  if (!key.hasSecret) {
    throw refused("the key has no private part");
  }
  if (type.family === "aead" || type.family === "hmac") return rawText(key.secret, format);
  if (isSeeded(type) && (format === "" || format === "raw")) return rawText(key.secret, format);
  if (format === "raw") throw noRawFormat(type);
  if (format === "der") return key.privateObject.export({ format: "der", type: "pkcs8" }).toString("base64");
  const ownSyntax = type.family === "rsa" ? "pkcs1" : "sec1";
  return pemText(type, key.privateObject.export({ format: "pem", type: format === "pem" ? "pkcs8" : ownSyntax }));
}

function publicText(key: VersionKey, format: ExportFormat): string {
  const { type } = key;
  if (isSeeded(type) && (format === "" || format === "raw")) return rawText(key.publicKey, format);
  if (format === "raw") throw noRawFormat(type);
  if (format === "der") return key.publicObject.export({ format: "der", type: "spki" }).toString("base64");
  return pemText(type, key.publicObject.export({ format: "pem", type: "spki" }));
}

function rawText(bytes: Uint8Array, format: ExportFormat): string {
  if (format === "" || format === "raw") return Buffer.from(bytes).toString("base64");
  throw invalid("a symmetric key has the format raw only");
}

function noRawFormat({ name }: KeyType): LogicalError {
  return invalid(`a key of type ${name} has the formats der and pem`);
}

/** As in Vault, only the text of an RSA key ends in a line break. */
function pemText({ family }: KeyType, pem: string | Buffer): string {
  return family === "rsa" ? String(pem) : String(pem).trimEnd();
}
