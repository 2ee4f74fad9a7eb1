/** `sys/rekey/update` and its other names: accepts a current share that approves the rekey. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { approvalBody } from "./rekey-body.ts";
import { REKEY_FAMILIES } from "./rekey-family.ts";
import { giveRekeyShare } from "./rekey-share.ts";

export function rekeyUpdatePaths({ dependencies }: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  const { logger } = dependencies;
  return REKEY_FAMILIES.map((family) =>
    defineSystemPath({
      pattern: `${family.prefix}/update`,
      effect: "access",
      access: "open",
      run: "effect",
      reply: family.reply,
      fields: {
        key: { type: "json", secret: true, description: "One current share, in hexadecimal or base64." },
        nonce: { type: "string", description: "The nonce of the current rekey." },
      },
      operations: {
        update: {
          summary: "Approve the rekey with a share.",
          handler: async ({ request }, fields) => {
            const given = { phase: "approve", key: fields.get("key"), nonce: fields.get("nonce") } as const;
            const progress = await giveRekeyShare(dependencies, request, given);
            if (progress.outcome === "unknown") logger.error("a rekey was submitted, but its outcome is unknown");
            return { kind: "data", data: approvalBody(progress) };
          },
        },
      },
      synopsis: "Approve a rekey with a share.",
      description:
        "The response to the last required share contains the new shares, which are valid from then on. If the rekey requires " +
        'verification, the current shares stay valid until the new ones are verified. "complete": false with new shares means ' +
        "that the outcome is unknown: keep both sets. For ten minutes, the same share and nonce get the last response again.",
    }),
  );
}
