/**
 * A member's side of a ceremony: it proves its identity to the collector and receives the root key, encrypted to its
 * key.
 */
import { type Cancel, equalBytes, toHex } from "@strongroom/runtime";
import { SealedMessageError } from "../errors.ts";
import { BARRIER_ID_BYTES, decodeSealRecord } from "../seal-record.ts";
import { type CeremonyReply, refusalOf, refused } from "./ceremony-messages.ts";
import type { CeremonyParts } from "./ceremony-parts.ts";
import { deliveryContext, type MemberProof, proofMessage } from "./member-proof.ts";
import { createEphemeralKey, type EphemeralKey, openSealed } from "./sealed-message.ts";
import { CEREMONY_TTL_MS, NONCE_BYTES } from "./unseal-ceremony.ts";

/** More than one exists only while collectors change. */
const MAX_CEREMONIES = 8;

interface Attendance {
  readonly barrierId: Uint8Array;
  readonly key: EphemeralKey;
  readonly proof: MemberProof;
  readonly forget: Cancel;
}

export class CeremonyAttendant {
  readonly #parts: CeremonyParts;
  /** By nonce. */
  readonly #attended = new Map<string, Attendance>();

  constructor(parts: CeremonyParts) {
    this.#parts = parts;
  }

  /** Returns the same proof for every request in one ceremony. Throws `SealedMessageError` for an invalid nonce. */
  prove(nonce: Uint8Array, barrierId: Uint8Array): MemberProof {
    if (nonce.length !== NONCE_BYTES || barrierId.length !== BARRIER_ID_BYTES) throw new SealedMessageError();
    const name = toHex(nonce);
    const known = this.#attended.get(name);
    if (known !== undefined && equalBytes(known.barrierId, barrierId)) return known.proof;
    const [oldest] = this.#attended.keys();
    if (this.#attended.size >= MAX_CEREMONIES && oldest !== undefined) this.#forget(oldest);
    const key = createEphemeralKey(this.#parts.entropy);
    const { nodeId, bootCounter, sign } = this.#parts;
    const statement = { nodeId, bootCounter, publicKey: key.publicKey };
    const proof = { ...statement, signature: sign(proofMessage({ ...statement, barrierId, nonce })) };
    const forget = this.#parts.timers.after(CEREMONY_TTL_MS, () => this.#forget(name));
    this.#attended.set(name, { barrierId, key, proof, forget });
    return proof;
  }

  /**
   * Takes the root key that was encrypted to the proven key. Unseals this node with it, or keeps it for the coming
   * rekey.
   */
  async receive(nonce: Uint8Array, sealedRootKey: Uint8Array, as: "deliver" | "stage"): Promise<CeremonyReply> {
    const attended = this.#attended.get(toHex(nonce));
    if (attended === undefined) return refused("no-such-ceremony");
    const { nodeId, bootCounter, logger } = this.#parts;
    const context = deliveryContext({ barrierId: attended.barrierId, nonce, nodeId, bootCounter }, as);
    let rootKey: Uint8Array | undefined;
    try {
      rootKey = openSealed({ recipient: attended.key, context, sealed: sealedRootKey });
      if (as === "stage") {
        this.#parts.stageRootKey(rootKey);
      } else {
        this.#forget(toHex(nonce));
        if (!this.#parts.isOpen()) await this.#parts.onOpened(rootKey);
      }
      return { type: "done" };
    } catch (cause) {
      logger.warn("this node could not be unsealed with the root key from another member", { cause: String(cause) });
      return refused(refusalOf(cause));
    } finally {
      rootKey?.fill(0);
    }
  }

  /** Whether this node's key services open `record`, which is to replace the present one, and keep all of its keys. */
  async trySeal(record: Uint8Array): Promise<CeremonyReply> {
    const { keyServices, logger } = this.#parts;
    try {
      const next = decodeSealRecord(record);
      const { unsealKey, rootKey } = await keyServices.open(next);
      unsealKey.wipe();
      rootKey.wipe();
      await keyServices.requireKept(next);
      return { type: "done" };
    } catch (cause) {
      logger.warn("this node cannot use the seal that is to replace the present one", { cause: String(cause) });
      return refused(refusalOf(cause));
    }
  }

  /**
   * Decrypts what was encrypted to the key proven in this ceremony. The caller wipes the result. Throws
   * `SealedMessageError`.
   */
  open(nonce: Uint8Array, context: Uint8Array, sealed: Uint8Array): Uint8Array {
    const attended = this.#attended.get(toHex(nonce));
    if (attended === undefined) throw new SealedMessageError();
    return openSealed({ recipient: attended.key, context, sealed });
  }

  close(): void {
    for (const name of this.#attended.keys()) this.#forget(name);
  }

  #forget(name: string): void {
    this.#attended.get(name)?.forget();
    this.#attended.delete(name);
  }
}
