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

export class AuditSalt {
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

  #current(): LeafHmac | undefined {
    if (this.#source.sealed) {
      this.#key?.wipe();
      this.#key = undefined;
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
