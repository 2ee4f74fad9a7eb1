/** The JSON of a ceremony. */

import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp } from "@strongroom/logical";
import { type CeremonyView, progressOf } from "@strongroom/seal";

export function ceremonyBody(view: CeremonyView): JsonMembers {
  const { id, kind, state, revision, nonce, required, settings, result } = view;
  return {
    id,
    kind,
    state,
    revision,
    nonce,
    started_at: timestamp(view.startedMs),
    ended_at: timestamp(view.endedMs),
    required,
    progress: progressOf(view),
    custodians: view.custodians.map(({ share, label, givenMs }) => ({ share, label, given_at: timestamp(givenMs) })),
    wrong_shares: view.wrongShares,
    wrong_share_at: timestamp(view.wrongShareMs),
    settings: {
      ...(settings.shares === undefined ? {} : { secret_shares: settings.shares }),
      ...(settings.threshold === undefined ? {} : { secret_threshold: settings.threshold }),
      ...(settings.verify === undefined ? {} : { require_verification: settings.verify }),
      ...(settings.backup === undefined ? {} : { backup: settings.backup }),
      ...(settings.pgpFingerprints === undefined ? {} : { pgp_fingerprints: settings.pgpFingerprints }),
    },
    result: {
      ...(result.opened === undefined ? {} : { unsealed_nodes: result.opened }),
      ...(result.failed === undefined ? {} : { failed_nodes: result.failed }),
      ...(result.encodedToken === undefined ? {} : { encoded_token: result.encodedToken }),
    },
  };
}

/** Empty for what has not happened. */
function timestamp(ms: number): string {
  return ms === 0 ? "" : formatTimestamp(ms);
}
