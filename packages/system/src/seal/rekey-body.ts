/** The JSON of rekey requests and responses, with Vault's names. */

import type { JsonMembers } from "@strongroom/core/request";
import { toUuid } from "@strongroom/runtime";
import type { RekeyProgress, RekeyStatus } from "@strongroom/seal";
import { keyMembers } from "./pgp-keys.ts";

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

/** The response to a current share. That to the last one has the new shares, or the messages to their PGP keys. Wipes them. */
export function approvalBody({ status, outcome, shares, pgpShares }: RekeyProgress): JsonMembers {
  if (outcome === "collecting") return rekeyStatusBody(status);
  const { nonce, verify, verificationNonce } = status;
  const keys = keyMembers(shares.length > 0 ? shares.map((share) => share.expose()) : pgpShares);
  for (const share of shares) share.wipe();
  return {
    nonce: toUuid(nonce),
    complete: outcome !== "unknown",
    ...keys,
    ...pgpMembers(status),
    verification_required: verify,
    ...(verify ? { verification_nonce: toUuid(verificationNonce) } : {}),
  };
}

/** The response to a new share. */
export function verifiedBody({ status, outcome }: RekeyProgress): JsonMembers {
  if (outcome === "collecting") return verificationBody(status);
  return { nonce: toUuid(status.verificationNonce), complete: outcome === "committed" };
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
