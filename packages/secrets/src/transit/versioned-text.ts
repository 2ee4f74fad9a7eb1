/** Ciphertexts, signatures and HMACs as clients keep them: `vault:v3:` and base64. */
import { invalid, refused } from "@strongroom/logical";
import { firstVersion, isLost, isRemote, type KeySettings, LOST } from "./keys/key-settings.ts";

export interface VersionedText {
  readonly version: number;
  /** What follows the version. */
  readonly text: string;
}

const PREFIX = "vault:v";

export function versionedText(version: number, text: string): string {
  return `${PREFIX}${version}:${text}`;
}

/**
 * Splits the text and checks that the key's settings let its version be used. `what` names the text in errors, such as
 * "invalid ciphertext". Throws `LogicalError`.
 */
export function parseVersionedText(given: string, settings: KeySettings, what: string): VersionedText {
  if (!given.startsWith(PREFIX)) throw invalid(`${what}: no prefix`);
  const colon = given.indexOf(":", PREFIX.length);
  if (colon === -1) throw invalid(`${what}: wrong number of fields`);
  const number = given.slice(PREFIX.length, colon);
  if (!/^[0-9]{1,9}$/.test(number)) throw invalid(`${what}: version number could not be decoded`);
  // Vault once numbered versions from 0.
  const version = Math.max(1, Number(number));
  if (isLost(settings, version)) throw refused(`${what}: ${LOST}`);
  if (version > settings.latestVersion) {
    throw refused(`${what}: version is too new`);
  }
  if (isRemote(settings, version)) throw refused(`${what}: only the old server has this version of the key`);
  if (version < settings.minDecryptionVersion || version < firstVersion(settings)) {
    throw refused("ciphertext or signature version is disallowed by policy (too old)");
  }
  return { version, text: given.slice(colon + 1) };
}
