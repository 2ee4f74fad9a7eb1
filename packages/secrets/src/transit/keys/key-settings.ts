/** The settings of a key, without key material, and their row: JSON with a version. */

import { JsonRow } from "@strongroom/logical";
import { type KeyType, keyTypeOf } from "./key-types.ts";

export interface KeySettings {
  readonly type: KeyType;
  /** Each operation names a context, and uses a key derived for it. */
  readonly derived: boolean;
  /** The same plaintext and context give the same ciphertext. Only with `derived`. */
  readonly convergent: boolean;
  /** Requests may have a context or associated data that binds nothing, as in Vault. */
  readonly allowUnusedContext: boolean;
  readonly exportable: boolean;
  readonly allowPlaintextBackup: boolean;
  readonly deletionAllowed: boolean;
  readonly softDeleted: boolean;
  readonly latestVersion: number;
  /** At least 1. Also holds for verifying signatures and HMACs. */
  readonly minDecryptionVersion: number;
  /** 0: only the latest version encrypts unless the client names another. */
  readonly minEncryptionVersion: number;
  /** 0, or the lowest version that was not trimmed. */
  readonly minAvailableVersion: number;
  /** 0: never. */
  readonly autoRotateSeconds: number;
  /** Another server still rotates the key. */
  readonly paused?: true | undefined;
  /** When the latest version was made. */
  readonly rotatedMs: number;
  /** Of an HMAC key; otherwise 0. */
  readonly keyBytes: number;
  /** The first and the last of each run of versions that a restore has lost. Their numbers are never used. */
  readonly lostVersions?: readonly (readonly [first: number, last: number])[];
  readonly imported: boolean;
  /** Whether an imported key may get versions that are made here. */
  readonly importedRotation: boolean;
  /** The versions up to this one are at the old server, and only decrypt, through the bridge. */
  readonly remoteVersions?: number;
  /** The first version that was made here, in a key whose `remoteVersions` a restore has filled in. */
  readonly ownFrom?: number;
  /** The bridge has made the first version here, without an operator's request. */
  readonly unasked?: true;
  readonly backup?: CopyInfo;
  readonly restore?: CopyInfo;
}

/** When a key was last saved to a backup, or restored from one, and its latest version then. */
export interface CopyInfo {
  readonly timeMs: number;
  readonly version: number;
}

/** The reason for which a text of a lost version is refused. */
export const LOST = "this version of the key was lost in a restore";

export function isLost({ lostVersions = [] }: KeySettings, version: number): boolean {
  return lostVersions.some(([first, last]) => version >= first && version <= last);
}

interface StoredSettings extends Omit<KeySettings, "type" | "allowUnusedContext"> {
  readonly type: string;
  /** Absent in a key that 0.7.0 or an earlier release has made. Its clients may send such input. */
  readonly allowUnusedContext?: boolean;
}

const ROW = new JsonRow<StoredSettings>("a transit key", { format: 1 });

export function encodeKeySettings({ type, ...rest }: KeySettings): Uint8Array {
  return ROW.encode({ type: type.name, ...rest });
}

export function decodeKeySettings(row: Uint8Array): KeySettings {
  const { type, allowUnusedContext = true, ...rest } = ROW.decode(row);
  return { ...rest, allowUnusedContext, type: keyTypeOf(type) };
}

/** The lowest version that is still stored. */
export function firstVersion({ minAvailableVersion, remoteVersions = 0 }: KeySettings): number {
  return Math.max(remoteVersions + 1, minAvailableVersion);
}

/** True for a version that may decrypt, and that only the old server has. */
export function isRemote({ remoteVersions = 0, minDecryptionVersion }: KeySettings, version: number): boolean {
  return version >= minDecryptionVersion && version <= remoteVersions;
}

/** Returns the first version that the old server lacks, if the bridge has made the key. */
export function firstOwnVersion({ remoteVersions, ownFrom }: KeySettings): number | undefined {
  return remoteVersions === undefined ? ownFrom : remoteVersions + 1;
}

/**
 * True while results that clients compare or check elsewhere must be those of the old server's latest version. An operator
 * ends that by rotating the key, or by raising a minimum version.
 */
export function isUnaccepted(settings: KeySettings): boolean {
  const { unasked, latestVersion, minEncryptionVersion, minDecryptionVersion } = settings;
  const isRequired = Math.max(minEncryptionVersion, minDecryptionVersion) >= latestVersion;
  return unasked === true && firstOwnVersion(settings) === latestVersion && !isRequired;
}
