/**
 * A key service (KMS) encrypts the unseal key of an auto seal with a key that never leaves it. Each kind of service is a
 * folder of this package; `testing/key-service-contract.ts` has the tests that all of them pass.
 */
import type { ChildProcess } from "node:child_process";
import type { KeyServiceSettings, SettingSources } from "@strongroom/cloud/key-service";
import type { Entropy, RuntimeParts } from "@strongroom/runtime";
import type { SealedUnsealKey } from "../seal-record.ts";

export type EncryptedBytes = Pick<SealedUnsealKey, "keyId" | "ciphertext">;

/** Identifies a key that a node holds itself. */
export interface LocalKey {
  readonly keyId: string;
  /** Is equal for equal keys, and reveals nothing of them. */
  readonly fingerprint: string;
}

export interface KeyService {
  /** Encrypts up to 64 bytes. The caller keeps `plaintext`. Throws `KeyServiceError`. */
  encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<EncryptedBytes>;
  /**
   * Decrypts what a service with this configuration encrypted, also after its key was rotated. The caller wipes the
   * result. Throws `KeyServiceError`.
   */
  decrypt(encrypted: EncryptedBytes, signal: AbortSignal): Promise<Uint8Array>;
  /** True if two different ids name the same key, so that the newer one need not encrypt again. */
  isSameKey?(recorded: string, newest: string): boolean;
  /**
   * True if the key that `encrypt` uses is a later version of the recorded one. Only a service that also decrypts with
   * other keys than the configured one has this method. For the others, a decryption proves it.
   */
  isVersionOf?(recorded: string): boolean;
  /** The key that `encrypt` uses, if each node has a copy of its own. Throws `KeyServiceError`. */
  localKey?(): LocalKey;
  /** Releases connections and timers. Idempotent. */
  close(): void;
}

export interface KeyServiceParts extends RuntimeParts {
  readonly settings: KeyServiceSettings;
  readonly entropy: Entropy;
  /** Starts a process that runs `servePkcs11` and exchanges messages with this one. */
  readonly startPkcs11Process: () => ChildProcess;
}

/** A kind of key service: the label of its `seal` in the configuration leads to it. */
export interface KeyServiceKind {
  /** All keys that its `seal` may have, besides `name`, `priority` and `disabled`. */
  readonly settings: SettingSources;
  /** Loads what the service needs. Throws `KeyServiceError` if a setting is missing or wrong. */
  readonly connect: (parts: KeyServiceParts) => Promise<KeyService>;
}
