/**
 * A member's proof of identity in one ceremony: a new X25519 key for what it is to receive, signed by the identity key
 * that the cluster's CA certified, together with the ceremony's nonce and the node's boot counter. Two different proofs
 * of one id in one ceremony come from two processes.
 */
import { createPublicKey, verify } from "node:crypto";
import { type ByteReader, type ByteWriter, equalBytes } from "@strongroom/runtime";
import { encodeFields, u64Bytes } from "../fields.ts";
import { PUBLIC_KEY_BYTES } from "../raw-keys.ts";
import { copy } from "./message-codec.ts";

export interface MemberProof {
  readonly nodeId: number;
  /** Incremented at each start of the node, and synced before use. */
  readonly bootCounter: number;
  /** An X25519 key of this process, for this ceremony. */
  readonly publicKey: Uint8Array;
  readonly signature: Uint8Array;
}

/** A member as the committed configuration knows it. */
export interface CeremonyMember {
  readonly nodeId: number;
  readonly name: string;
  /** SPKI in DER, Ed25519 or ECDSA, from the member's certificate. */
  readonly identityPublicKey: Uint8Array;
}

/** The content of a proof without its signature. */
export interface ProofStatement extends Omit<MemberProof, "signature"> {
  readonly barrierId: Uint8Array;
  readonly nonce: Uint8Array;
}

/** A node in one ceremony. */
type Participant = Pick<ProofStatement, "barrierId" | "nonce" | "nodeId">;

/** The message that the identity key signs: Ed25519, or ECDSA with SHA-256 as DER. */
export function proofMessage({ barrierId, nonce, nodeId, bootCounter, publicKey }: ProofStatement): Uint8Array {
  return encodeFields([
    "strongroom member proof v1",
    barrierId,
    nonce,
    u64Bytes(nodeId),
    u64Bytes(bootCounter),
    publicKey,
  ]);
}

/**
 * The context of the root key encrypted to that member: the present one, to unseal with, or the next one, to keep
 * ready.
 */
export function deliveryContext(
  { barrierId, nonce, nodeId, bootCounter }: Omit<ProofStatement, "publicKey">,
  as: "deliver" | "stage",
): Uint8Array {
  const label = as === "deliver" ? "strongroom root key v1" : "strongroom next root key v1";
  return encodeFields([label, barrierId, nonce, u64Bytes(nodeId), u64Bytes(bootCounter)]);
}

/** The context of a share encrypted to the collector. */
export function shareContext({ barrierId, nonce, nodeId }: Participant): Uint8Array {
  return encodeFields(["strongroom share v1", barrierId, nonce, u64Bytes(nodeId)]);
}

/** The context of a new seal's shares on their way from the collector to the member that received the request. */
export function newSharesContext({ barrierId, nonce, nodeId }: Participant): Uint8Array {
  return encodeFields(["strongroom new shares v1", barrierId, nonce, u64Bytes(nodeId)]);
}

export function isProofOf(
  member: CeremonyMember,
  proof: MemberProof,
  ceremony: { barrierId: Uint8Array; nonce: Uint8Array },
): boolean {
  if (proof.nodeId !== member.nodeId || proof.publicKey.length !== PUBLIC_KEY_BYTES) return false;
  const key = createPublicKey({ key: Buffer.from(member.identityPublicKey), format: "der", type: "spki" });
  const algorithm = key.asymmetricKeyType === "ed25519" ? null : "sha256";
  return verify(algorithm, proofMessage({ ...proof, ...ceremony }), key, proof.signature);
}

/** True if both proofs come from one process. */
export function sameHolder(a: MemberProof, b: MemberProof): boolean {
  return a.bootCounter === b.bootCounter && equalBytes(a.publicKey, b.publicKey);
}

export function writeProof(writer: ByteWriter, { nodeId, bootCounter, publicKey, signature }: MemberProof): void {
  writer.u64(nodeId).u64(bootCounter).bytes(publicKey).bytes(signature);
}

/** Reads a member's proof. Throws `ShortInputError` if the input ends early. */
export function readProof(reader: ByteReader): MemberProof {
  return { nodeId: reader.u64(), bootCounter: reader.u64(), publicKey: copy(reader), signature: copy(reader) };
}
