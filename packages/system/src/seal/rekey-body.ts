/** The JSON of rekey requests and responses, with Vault's names. */

import type { SealGate } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import type { JsonNode, JsonValue } from "@strongroom/logical";
import { toUuid } from "@strongroom/runtime";
import type { RekeyPhase, RekeyProgress, RekeyStatus } from "@strongroom/seal";
import { nonceOf } from "./nonce.ts";
import { keyMembers } from "./pgp-keys.ts";
import { shareOf } from "./share-field.ts";

export const NEW_SEAL_FIELDS = {
  secret_shares: { type: "int", description: "Number of new shares, 1 to 255." },
  secret_threshold: { type: "int", description: "Shares that are needed; at least 2 if there are several." },
  require_verification: {
    type: "bool",
    description: "Require verification: the new shares take effect only after a threshold of them was submitted.",
    default: false,
  },
  pgp_keys: {
    type: "json",
    size: "large",
    description: "A public PGP key in base64 for each new share, which is then returned encrypted to it.",
  },
  backup: {
    type: "bool",
    description: "Store the encrypted shares in the cluster, too. Requires pgp_keys.",
    default: false,
  },
  custodians: {
    type: "string-slice",
    description: "A label for the custodian of each new share, such as a name.",
  },
} as const;

export function rekeyStatusBody(status: RekeyStatus): JsonMembers {
  const { nonce, shares, threshold, progress, required, verify, verificationNonce } = status;
  return {
    ...pgpMembers(status),
    n: shares,
    nonce: toUuid(nonce),
    progress,
    required,
    started: nonce.length > 0,
    t: threshold,
    verification_required: verify,
    ...(verificationNonce.length === 0 ? {} : { verification_nonce: toUuid(verificationNonce) }),
  };
}

/** The response to the last required share. `keys` has the new ones. */
export function approvedBody(status: RekeyStatus, keys: JsonMembers): JsonMembers {
  const { nonce, verify, verificationNonce } = status;
  return {
    nonce: toUuid(nonce),
    complete: true,
    ...keys,
    ...pgpMembers(status),
    verification_required: verify,
    ...(verify ? { verification_nonce: toUuid(verificationNonce) } : {}),
  };
}

/** `pgp_fingerprints` is null without PGP keys, as in Vault. */
function pgpMembers({ backup, pgpFingerprints }: RekeyStatus): JsonMembers {
  return { backup, pgp_fingerprints: pgpFingerprints.length === 0 ? null : pgpFingerprints };
}

/** The progress of the verification, in which custodians submit their new shares. */
export function verificationBody({
  verificationNonce,
  shares,
  threshold,
  verificationProgress,
}: RekeyStatus): JsonMembers {
  return {
    n: shares,
    nonce: toUuid(verificationNonce),
    progress: verificationProgress,
    started: verificationNonce.length > 0,
    t: threshold,
  };
}

/** Submits the request's share to the rekey with its nonce. */
export async function giveRekeyShare(
  { operations }: SealGate,
  phase: RekeyPhase,
  { key, nonce }: { readonly key: JsonNode | undefined; readonly nonce: string | undefined },
): Promise<RekeyProgress> {
  const share = shareOf(key);
  try {
    return await operations.giveRekeyShare(phase, nonceOf(nonce, "rekey"), share);
  } finally {
    share.fill(0);
  }
}

/** The new shares, or the messages to their custodians' PGP keys. Wipes the shares. */
export function newKeys({ shares, pgpShares }: RekeyProgress): { readonly [key: string]: JsonValue } {
  const keys = keyMembers(shares.length > 0 ? shares.map((share) => share.expose()) : pgpShares);
  for (const share of shares) share.wipe();
  return keys;
}
