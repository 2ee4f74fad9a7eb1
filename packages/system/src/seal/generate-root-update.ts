/** `sys/generate-root/update`, and OpenBao's name for it: accepts a share that approves a root token. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { GENERATE_ROOT_FAMILIES, generateRootBody } from "./generate-root-body.ts";
import { nonceOf } from "./nonce.ts";
import { shareOf } from "./share-field.ts";

export function generateRootUpdatePaths({ dependencies }: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  const { operations } = dependencies.seal;
  return GENERATE_ROOT_FAMILIES.map(({ prefix, reply }) =>
    defineSystemPath({
      pattern: `${prefix}/update`,
      effect: "credential",
      access: "open",
      run: "effect",
      reply,
      fields: {
        key: { type: "json", secret: true, description: "One current share, in hexadecimal or base64." },
        nonce: { type: "string", description: "The nonce of the generation." },
      },
      operations: {
        update: {
          summary: "Approve the root token with a share.",
          handler: async (_context, fields) => {
            const share = shareOf(fields.get("key"));
            try {
              const nonce = nonceOf(fields.get("nonce"), "generation of a root token");
              const view = await operations.giveRootTokenShare(nonce, share);
              return { kind: "data", data: generateRootBody(view, view.required) };
            } finally {
              share.fill(0);
            }
          },
        },
      },
      synopsis: "Approve a root token with a share.",
      description: "The response to the last required share contains the encoded token.",
    }),
  );
}
