/** The JSON of responses about the generation of a root token, with Vault's names. */

import type { JsonMembers, ReplyForm } from "@strongroom/core/request";
import { SERVICE_TOKEN_CHARACTERS } from "@strongroom/core/token";
import { type CeremonyView, progressOf } from "@strongroom/seal";

/** The names and forms that Vault's commands expect, and OpenBao's. */
export const GENERATE_ROOT_FAMILIES: readonly { readonly prefix: string; readonly reply: ReplyForm }[] = [
  { prefix: "generate-root", reply: "plain" },
  { prefix: "generate-root-token", reply: "envelope" },
];

/** `required`: the threshold, for when nothing is running. */
export function generateRootBody(view: CeremonyView | undefined, required: number): JsonMembers {
  const running = view?.state === "collecting";
  const { encodedToken = "" } = view?.result ?? {};
  return {
    started: running,
    nonce: view?.nonce ?? "",
    progress: view === undefined ? 0 : progressOf(view),
    required: view?.required ?? required,
    complete: view?.state === "complete",
    encoded_token: encodedToken,
    encoded_root_token: encodedToken,
    pgp_fingerprint: view?.settings.pgpFingerprints?.[0] ?? "",
    otp: "",
    otp_length: SERVICE_TOKEN_CHARACTERS,
  };
}
