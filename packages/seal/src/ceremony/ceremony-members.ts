/**
 * The members from a collector's point of view: which process represents a node in a ceremony, and the keys encrypted
 * to it. Each id has one holder; a second process of the same node gets nothing.
 */

import { copyBytes } from "@strongroom/runtime";
import { SealedMessageError, SecondHolderError } from "../errors.ts";
import { decodeSealRecord } from "../seal-record.ts";
import {
  type CeremonyReply,
  type CeremonyRequest,
  type GivenShare,
  type Refusal,
  type Refused,
  refused,
} from "./ceremony-messages.ts";
import { CEREMONY_METHOD, type CeremonyParts } from "./ceremony-parts.ts";
import { decodeReply } from "./ceremony-replies.ts";
import { encodeRequest } from "./ceremony-requests.ts";
import {
  type CeremonyMember,
  deliveryContext,
  isProofOf,
  type MemberProof,
  sameHolder,
  shareContext,
} from "./member-proof.ts";
import { createEphemeralKey, type EphemeralKey, openSealed, sealTo } from "./sealed-message.ts";
import { UnsealCeremony } from "./unseal-ceremony.ts";

/** The ceremony that members are admitted to. */
export interface Ceremony {
  readonly nonce: Uint8Array;
  readonly barrierId: Uint8Array;
  /** The key that shares are encrypted to. */
  readonly key: EphemeralKey;
  /** The process that represents a node, by node id. */
  readonly holders: Map<number, MemberProof>;
}

/** A ceremony that collects shares of the present seal. */
export interface ShareCeremony extends Ceremony {
  readonly approval: UnsealCeremony;
  /** The seal record at the start of the ceremony. A change of it ends the ceremony. */
  readonly recordBytes: Uint8Array;
}

/** Returns undefined before init. */
export function beginCeremony(parts: CeremonyParts): ShareCeremony | undefined {
  const { entropy, clock } = parts;
  const row = parts.sealRecord();
  if (row === undefined) return undefined;
  const recordBytes = copyBytes(row);
  const record = decodeSealRecord(recordBytes);
  const approval = UnsealCeremony.begin({ record, entropy, nowMs: clock.monotonicMs() });
  const key = createEphemeralKey(entropy);
  return { nonce: approval.nonce, barrierId: record.barrierId, key, holders: new Map(), approval, recordBytes };
}

/** Returns the reply with the key that a member encrypts a share to. */
export function begunReply({ nonce, barrierId, key }: Ceremony): CeremonyReply {
  return { type: "begun", nonce, barrierId, publicKey: key.publicKey };
}

export class CeremonyMembers {
  readonly #parts: CeremonyParts;

  constructor(parts: CeremonyParts) {
    this.#parts = parts;
  }

  /** All members except this node. */
  others(): readonly CeremonyMember[] {
    return this.#parts.members().filter(({ nodeId }) => nodeId !== this.#parts.nodeId);
  }

  /** Passes a share from another member to `take`, and wipes it; or refuses the member or its message. */
  async receive<T>(
    ceremony: Ceremony,
    caller: number,
    { proof, sealedShare }: GivenShare,
    take: (share: Uint8Array) => Promise<T>,
  ): Promise<T | Refused> {
    const refusal = await this.admit(ceremony, caller, proof);
    if (refusal !== undefined) return refused(refusal);
    const context = shareContext({ barrierId: ceremony.barrierId, nonce: ceremony.nonce, nodeId: caller });
    let share: Uint8Array | undefined;
    try {
      share = openSealed({ recipient: ceremony.key, context, sealed: sealedShare });
      return await take(share);
    } catch (error) {
      if (error instanceof SealedMessageError) return refused("malformed");
      throw error;
    } finally {
      share?.fill(0);
    }
  }

  /** The reason why `caller` may not represent the node that it claims to be, or `undefined` if it may. */
  async admit(ceremony: Ceremony, caller: number, proof: MemberProof): Promise<Refusal | undefined> {
    const member = this.#parts.members().find(({ nodeId }) => nodeId === caller);
    if (member === undefined) return "not-a-member";
    if (caller === this.#parts.nodeId) return this.#secondHolder(caller);
    if (!isProofOf(member, proof, ceremony)) return "malformed";
    const known = ceremony.holders.get(caller);
    if (known !== undefined && !sameHolder(known, proof)) {
      // Either a copy of the node's disk, or the node itself after a restart. The process at the member's address
      // counts.
      const found = await this.askForProof(ceremony, member).catch(() => undefined);
      if (found === undefined || !sameHolder(found.proof, proof)) return this.#secondHolder(caller);
    }
    ceremony.holders.set(caller, proof);
    return undefined;
  }

  /** Throws `SealedMessageError` unless the process at the member's address proves to be the member. */
  async askForProof(ceremony: Ceremony, member: CeremonyMember): Promise<{ open: boolean; proof: MemberProof }> {
    const { nonce, barrierId } = ceremony;
    const reply = await this.#call(member.nodeId, { type: "prove", nonce, barrierId });
    if (reply.type !== "proof" || !isProofOf(member, reply.proof, ceremony)) throw new SealedMessageError();
    return reply;
  }

  /** Sends `rootKey` to every other member that is sealed (`deliver`) or unsealed (`stage`). Never rejects. */
  async distribute(
    ceremony: Ceremony,
    rootKey: Uint8Array,
    as: "deliver" | "stage",
  ): Promise<{ given: number[]; failed: number[] }> {
    const given: number[] = [];
    const failed: number[] = [];
    await Promise.all(
      this.others().map(async (member) => {
        try {
          await this.#give(ceremony, member, rootKey, as);
          given.push(member.nodeId);
        } catch (error) {
          failed.push(member.nodeId);
          this.#parts.logger.warn(
            "a member did not get the root key; unseal it with key shares once it can be reached",
            {
              node: member.nodeId,
              cause: String(error),
            },
          );
        }
      }),
    );
    const ascending = (a: number, b: number): number => a - b;
    return { given: given.sort(ascending), failed: failed.sort(ascending) };
  }

  async #give(ceremony: Ceremony, member: CeremonyMember, rootKey: Uint8Array, as: "deliver" | "stage"): Promise<void> {
    const { nonce, barrierId } = ceremony;
    const { nodeId } = member;
    const { open, proof } = await this.askForProof(ceremony, member);
    const known = ceremony.holders.get(nodeId);
    if (known !== undefined && !sameHolder(known, proof)) throw new SecondHolderError(nodeId);
    ceremony.holders.set(nodeId, proof);
    if (open === (as === "deliver")) return;
    const context = deliveryContext({ barrierId, nonce, nodeId, bootCounter: proof.bootCounter }, as);
    const sealedRootKey = sealTo(
      { recipientPublicKey: proof.publicKey, context, plaintext: rootKey },
      this.#parts.entropy,
    );
    const reply = await this.#call(nodeId, { type: as, nonce, sealedRootKey });
    if (reply.type !== "done") throw new SealedMessageError();
  }

  /**
   * The other members that run and cannot open `record` with their key services. One that does not run needs the same
   * configuration when it starts again.
   */
  async unableToOpen(ceremony: Ceremony, record: Uint8Array): Promise<readonly string[]> {
    const asked = this.others().map(async (member) => {
      const running = await this.askForProof(ceremony, member).catch(() => undefined);
      if (running === undefined) return undefined;
      const reply = await this.#call(member.nodeId, { type: "try-seal", record }).catch(() => undefined);
      return reply?.type === "done" ? undefined : member.name;
    });
    return (await Promise.all(asked)).filter((name) => name !== undefined);
  }

  #secondHolder(nodeId: number): Refusal {
    this.#parts.logger.error("rejected a second process with the identity of a node", { node: nodeId });
    return "second-holder";
  }

  async #call(nodeId: number, request: CeremonyRequest): Promise<CeremonyReply> {
    return decodeReply(await this.#parts.peers.call(nodeId, CEREMONY_METHOD, encodeRequest(request)));
  }
}
