/** Gives a request's share to the cluster's rekey, or repeats the last answer to a client that has lost it. */
import type { CoreServices } from "@strongroom/core/endpoint";
import type { JsonNode } from "@strongroom/logical";
import { equalBytes, present, StrongroomError } from "@strongroom/runtime";
import {
  CeremonyUnavailableError,
  decodeSealRecord,
  type RekeyPhase,
  type RekeyProgress,
  sealIdOf,
} from "@strongroom/seal";
import { runTransaction, SEAL_RECORD_KEY, type Transaction, type WaitOptions } from "@strongroom/storage";
import { nonceOf } from "./nonce.ts";
import { shareOf } from "./share-field.ts";

interface RekeyRequest {
  readonly phase: RekeyPhase;
  readonly key: JsonNode | undefined;
  readonly nonce: string | undefined;
}

export async function giveRekeyShare(
  { seal: { operations }, store }: CoreServices["dependencies"],
  { deadlineMs, signal }: WaitOptions,
  given: RekeyRequest,
): Promise<RekeyProgress> {
  const share = shareOf(given.key);
  try {
    const nonce = nonceOf(given.nonce, "rekey");
    return await operations.giveRekeyShare(given.phase, nonce, share).catch(async (error: unknown) => {
      // The error may come from another thread, which keeps only its code.
      if (!(error instanceof StrongroomError) || error.code !== "ceremony_refused") throw error;
      // The status comes first: a rekey that has ended by then is in the record, if it has committed.
      const status = await operations.rekeyStatus();
      const { result: sealId } = await runTransaction(store, presentSealId, { mode: "read", deadlineMs, signal });
      const repeated = await operations.findRekeyAnswer({ share, nonce }, [sealId, status.verificationNonce]);
      if (repeated !== undefined) return repeated;
      const isVerifying = status.verificationNonce.length > 0;
      const isPresentStep = isVerifying === (given.phase === "verify");
      if (!isPresentStep || !equalBytes(nonce, isVerifying ? status.verificationNonce : status.nonce)) throw error;
      throw new CeremonyUnavailableError("the rekey has all its shares, and is being completed; send this share again");
    });
  } finally {
    share.fill(0);
  }
}

function presentSealId(tx: Transaction): Uint8Array {
  return sealIdOf(decodeSealRecord(present(tx.get(SEAL_RECORD_KEY), "an unsealed cluster has a seal").value));
}
