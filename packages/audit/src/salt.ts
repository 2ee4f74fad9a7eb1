/**
 * HMACs with the cluster's audit salt, a key of the keyring shared by all devices, so that a value has the same HMAC
 * everywhere and `sys/audit-hash` can find it. A sealed node has no salt and writes `redacted` instead.
 */
import type { SecretBytes } from "@strongroom/runtime";
import { LeafHmac } from "./leaf-hmac.ts";

/** The barrier as the source of the salt. */
export interface SaltSource {
  readonly sealed: boolean;
  /** 32 bytes, which the caller wipes. Throws while sealed. */
  auditKey(): SecretBytes;
}

const HMAC_PREFIX = "hmac-sha256:";

/** Replaces an HMAC if there is no salt. */
const REDACTED = "redacted";

/** Enough for the longest list whose names are recorded, in a few folders. */
const NAMES_KEPT = 4096;
const LONGEST_KEPT_NAME = 128;

export class AuditSalt {
  /** Hashes the strings of a list, and remembers the results, since clients list the same names again and again. */
  readonly ofNames: Pick<AuditSalt, "hash"> = { hash: (message) => this.#hashName(message) };
  readonly #names = new Map<string, string>();
  readonly #source: SaltSource;
  #key: LeafHmac | undefined;
  /** The HMAC of the empty text, the most frequent value in responses. */
  #empty = "";

  constructor(source: SaltSource) {
    this.#source = source;
  }

  /** `hmac-sha256:` and 64 hexadecimal digits; a string counts as its UTF-8 bytes. `redacted` while sealed. */
  hash(message: Uint8Array | string): string {
    const key = this.#current();
    if (key === undefined) return REDACTED;
    return message.length === 0 ? this.#empty : HMAC_PREFIX + key.hex(message);
  }

  get sealed(): boolean {
    return this.#source.sealed;
  }

  #hashName(name: Uint8Array | string): string {
    if (this.sealed || typeof name !== "string" || name.length > LONGEST_KEPT_NAME) return this.hash(name);
    if (this.#names.size >= NAMES_KEPT) this.#names.clear();
    return this.#names.getOrInsertComputed(name, () => this.hash(name));
  }

  #current(): LeafHmac | undefined {
    if (this.#source.sealed) {
      this.#key?.wipe();
      this.#key = undefined;
      this.#names.clear();
      return undefined;
    }
    if (this.#key === undefined) {
      using bytes = this.#source.auditKey();
      this.#key = new LeafHmac(bytes.expose());
      this.#empty = HMAC_PREFIX + this.#key.hex("");
    }
    return this.#key;
  }
}
