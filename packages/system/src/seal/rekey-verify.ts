/** `sys/rekey/verify` and its other names: custodians submit their new shares, which proves that they received them. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid } from "@strongroom/logical";
import type { RekeyStatus } from "@strongroom/seal";
import { verificationBody, verifiedBody } from "./rekey-body.ts";
import { FIRST_PREFIX, REKEY_FAMILIES } from "./rekey-family.ts";
import { giveRekeyShare } from "./rekey-share.ts";

export function rekeyVerifyPaths({ dependencies }: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  const { operations } = dependencies.seal;
  return REKEY_FAMILIES.map(({ prefix, reply, target, listenerMayOpen }) =>
    defineSystemPath({
      pattern: `${prefix}/verify`,
      withoutTrash: "It cancels a step of a ceremony, which can be started again.",
      effect: { class: "access", sameAs: `${FIRST_PREFIX[target]}/verify` },
      access: "sudo",
      open: ["read", "update"],
      ceremony: { kind: "rekey", listenerMayOpen },
      run: "effect",
      reply,
      fields: {
        key: { type: "json", secret: true, description: "One new share, in hexadecimal or base64." },
        nonce: { type: "string", description: "The verification nonce." },
      },
      operations: {
        read: {
          summary: "Show the progress of the verification.",
          handler: async () => ({ kind: "data", data: verificationBody(current(await operations.rekeyStatus())) }),
        },
        update: {
          summary: "Submit a new share.",
          handler: async ({ request }, fields) => {
            const given = { phase: "verify", key: fields.get("key"), nonce: fields.get("nonce") } as const;
            return { kind: "data", data: verifiedBody(await giveRekeyShare(dependencies, request, given)) };
          },
        },
        delete: {
          summary: "Restart the verification with a new nonce; the rekey continues.",
          handler: async () => ({
            kind: "data",
            data: verificationBody(current(await operations.restartRekeyVerification())),
          }),
        },
      },
      synopsis: "Verify a rekey with new shares.",
      description:
        "Once a threshold of the new shares was submitted, they are valid and the old ones are void. Restarting the " +
        "verification needs a token with sudo.",
    }),
  );
}

function current(status: RekeyStatus): RekeyStatus {
  if (status.nonce.length === 0) throw invalid("no rekey configuration found");
  return status;
}
