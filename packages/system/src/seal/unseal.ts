/** `sys/unseal`: submits a key share, or resets the ceremony. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { NotInitializedError } from "@strongroom/seal";
import { runningUnseal, sealStatusBody } from "./seal-status-body.ts";
import { shareOf } from "./share-field.ts";
import { unsealedMembers } from "./unsealed-members.ts";

export function unsealPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { seal } = dependencies;
  return defineSystemPath({
    pattern: "unseal",
    effect: "session",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: {
      key: { type: "json", secret: true, description: "One share, in hexadecimal or base64." },
      reset: { type: "bool", description: "Discard the shares submitted from this address.", default: false },
      migrate: {
        type: "bool",
        description: "Also approve that the seal is replaced by the one in the configuration of the nodes.",
        default: false,
      },
      members: {
        type: "bool",
        description: "With the last share, also report which members were unsealed.",
        default: false,
      },
    },
    operations: {
      update: {
        summary: "Submit a key share.",
        handler: async ({ request: { remoteAddress } }, fields) => {
          if (!(await seal.status()).initialized) throw new NotInitializedError();
          if (fields.get("reset")) {
            return { kind: "data", data: await sealStatusBody(await seal.reset(remoteAddress), dependencies) };
          }
          const share = shareOf(fields.get("key"), ", or 'reset' set to true");
          const status = await seal.submitShare(share, remoteAddress, fields.get("migrate"));
          const ceremony = await runningUnseal(seal, status);
          const body = await sealStatusBody(status, dependencies);
          if (ceremony === undefined) {
            const isDone = !status.sealed && (status.progress === 0 || status.progress >= status.t);
            const members = isDone && fields.get("members") ? { members: await unsealedMembers(dependencies) } : {};
            return { kind: "data", data: { ...body, ...members } };
          }
          // The client has given a share, so it may watch the ceremony.
          return { kind: "data", data: { ...body, nonce: ceremony.nonce, ceremony_id: ceremony.id } };
        },
      },
    },
    synopsis: "Unseal with a share of the unseal key.",
    description:
      "A wrong share is rejected at once and changes nothing; a repeated share counts once. A client can discard only " +
      "shares that were submitted from its own address. All others count until the cluster is unsealed, or for ten minutes.",
  });
}
