/**
 * Batch tokens: the entry itself, encrypted by the barrier, as base64url after `hvb.`. They are not stored, so they
 * cannot be listed, renewed or revoked one by one. A batch token ends at its expiry, with its parent, and at a cutoff.
 */
import type { Barrier } from "@strongroom/barrier";
import { ByteReader, ByteWriter, ShortInputError, StrongroomError, utf8 } from "@strongroom/runtime";
import { KEY_KIND, makeKey } from "@strongroom/storage";
import { decodeTokenEntry, encodeTokenEntry, type TokenEntry } from "./token-entry.ts";
import { BATCH_PREFIX } from "./token-id.ts";

const PURPOSE = "batch-token";
/** No row has this key: it binds the ciphertext of batch tokens to their purpose. */
const BOUND_TO = makeKey(KEY_KIND.token);
/** The maximum length of a header. */
const MAX_BYTES = 8192;

export class BatchTokens {
  readonly #barrier: Barrier;

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** Undefined if the entry is too large for a header. */
  seal(entry: TokenEntry): Uint8Array | undefined {
    const { term, value } = this.#barrier.sealValue(BOUND_TO, PURPOSE, encodeTokenEntry(entry));
    const sealed = new ByteWriter(4 + value.length).u32(term).raw(value).finish();
    const id = utf8(BATCH_PREFIX + Buffer.from(sealed).toString("base64url"));
    return id.length > MAX_BYTES ? undefined : id;
  }

  /** Undefined for a token that was not created with this cluster's keys, and for another spelling of a valid one. */
  open(id: Uint8Array): TokenEntry | undefined {
    const text = Buffer.from(id.buffer, id.byteOffset, id.byteLength).toString("latin1").slice(BATCH_PREFIX.length);
    const sealed = Buffer.from(text, "base64url");
    if (id.length > MAX_BYTES || sealed.toString("base64url") !== text) return undefined;
    try {
      const reader = new ByteReader(sealed);
      const term = reader.u32();
      const value = reader.raw(reader.remaining);
      return decodeTokenEntry(this.#barrier.openValue(BOUND_TO, PURPOSE, { term, value }));
    } catch (error) {
      if (error instanceof ShortInputError) return undefined;
      // Clients can send any bytes, so a failed decryption says nothing about the storage.
      if (error instanceof StrongroomError && (error.code === "integrity" || error.code === "unknown_format")) {
        return undefined;
      }
      throw error;
    }
  }
}
