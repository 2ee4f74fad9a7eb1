/**
 * The last answer of a rekey, encrypted for the share that has earned it. It may hold the only copy of the new shares, so
 * the members keep it in memory before the new seal is committed. docs/formats/barrier.md has the bytes.
 */
import { createCipheriv, createDecipheriv, hkdfSync } from "node:crypto";
import { concatBytes, NO_BYTES, plainBytes, SecretBytes } from "@strongroom/runtime";
import { SealedMessageError } from "../errors.ts";
import { encodeFields } from "../fields.ts";
import { encryptShares, type PgpKey } from "../pgp.ts";
import type { SealRecord } from "../seal-record.ts";
import type { RekeyProgress } from "./ceremony-messages.ts";
import { decodeReply, encodeReply } from "./ceremony-replies.ts";

const INFO = "strongroom rekey answer v1";
const CIPHER = "chacha20-poly1305";
const TAG_BYTES = 16;

/** A share, and the nonce that it was given with. */
export interface AnswerRequest {
  readonly share: Uint8Array;
  readonly nonce: Uint8Array;
}

export interface AnswerKey extends AnswerRequest {
  /**
   * The state that makes the answer true: `sealIdOf` the new seal, or the nonce of the verification that waits for its
   * shares. A search names the present state, so it finds no answer of a rekey that has failed or was cancelled.
   */
  readonly state: Uint8Array;
}

export type MadeShares = Pick<RekeyProgress, "shares" | "pgpShares">;

/** With PGP keys, the new shares are wiped, and leave this node only as messages to their custodians. */
export async function sharesFor(pgpKeys: readonly PgpKey[], shares: readonly SecretBytes[]): Promise<MadeShares> {
  if (pgpKeys.length === 0) return { shares, pgpShares: [] };
  try {
    return { shares: [], pgpShares: await encryptShares(shares, pgpKeys) };
  } finally {
    for (const share of shares) share.wipe();
  }
}

/** Identifies a set of shares. Unlike the record's bytes, it stays when a key service encrypts the unseal key again. */
export function sealIdOf({ commitments }: SealRecord): Uint8Array {
  return commitments[0] ?? NO_BYTES;
}

/** Returns the name under which members keep the answer. It reveals nothing of the share. */
export function answerIdOf(answerKey: AnswerKey): Uint8Array {
  const { id, key } = derive(answerKey);
  key.fill(0);
  return id;
}

/** The caller keeps the shares of `progress`. */
export function sealAnswer(answerKey: AnswerKey, { shares, ...taken }: RekeyProgress): Uint8Array {
  const joined = concatBytes(shares.map((share) => share.expose()));
  const plaintext = encodeReply({ ...taken, type: "rekey-taken", sealedShares: joined });
  const { key, iv } = derive(answerKey);
  const cipher = createCipheriv(CIPHER, key, iv, { authTagLength: TAG_BYTES });
  const sealed = concatBytes([cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
  for (const secret of [joined, plaintext, key]) secret.fill(0);
  return sealed;
}

/** The caller wipes the shares of the result. Throws `SealedMessageError`. */
export function openAnswer(answerKey: AnswerKey, sealed: Uint8Array): RekeyProgress {
  const { key, iv } = derive(answerKey);
  const decipher = createDecipheriv(CIPHER, key, iv, { authTagLength: TAG_BYTES });
  const plaintext = decipher.update(sealed.subarray(0, -TAG_BYTES));
  try {
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES)).final();
    const reply = decodeReply(plainBytes(plaintext));
    if (reply.type !== "rekey-taken") throw new SealedMessageError();
    const { status, outcome, sealedShares: joined, pgpShares } = reply;
    return { status, outcome, pgpShares, shares: joined.length === 0 ? [] : splitShares(joined, status.shares) };
  } catch (cause) {
    throw new SealedMessageError({ cause });
  } finally {
    for (const secret of [plaintext, key]) secret.fill(0);
  }
}

/** Splits and wipes `joined`, which has `count` shares of one length. */
export function splitShares(joined: Uint8Array, count: number): SecretBytes[] {
  const size = joined.length / count;
  const shares = Array.from({ length: count }, (_, i) => new SecretBytes(joined.slice(i * size, (i + 1) * size)));
  joined.fill(0);
  return shares;
}

/** The state is random and has one answer, so a key never encrypts two texts. */
function derive({ share, nonce, state }: AnswerKey): { id: Uint8Array; key: Uint8Array; iv: Uint8Array } {
  const output = new Uint8Array(hkdfSync("sha256", share, NO_BYTES, encodeFields([INFO, nonce, state]), 76));
  return { id: output.slice(0, 32), key: output.subarray(32, 64), iv: output.subarray(64) };
}
