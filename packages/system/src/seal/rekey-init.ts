/** `sys/rekey/init` and its other names: starts, shows and cancels a rekey. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, noEffect } from "@strongroom/logical";
import { pgpKeysOf } from "./pgp-keys.ts";
import { NEW_SEAL_FIELDS, rekeyStatusBody } from "./rekey-body.ts";
import { checkTarget, FIRST_PREFIX, REKEY_FAMILIES } from "./rekey-family.ts";

export function rekeyInitPaths({ dependencies }: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  const { seal } = dependencies;
  const { operations } = seal;
  return REKEY_FAMILIES.map((family) =>
    defineSystemPath({
      pattern: `${family.prefix}/init`,
      withoutTrash: "It cancels a step of a ceremony, which can be started again.",
      effect: { class: "access", sameAs: `${FIRST_PREFIX[family.target]}/init` },
      access: "sudo",
      open: ["read"],
      ceremony: { kind: "rekey", listenerMayOpen: family.listenerMayOpen },
      run: "effect",
      reply: family.reply,
      fields: {
        ...NEW_SEAL_FIELDS,
        nonce: noEffect("string", "The server chooses the nonce, and a cancellation needs none."),
        stored_shares: noEffect("int", "A key service wraps the key itself, not shares."),
      },
      operations: {
        read: {
          summary: "Show the current rekey.",
          handler: async () => {
            await checkTarget(seal, family);
            const status = await operations.rekeyStatus();
            const required = status.nonce.length === 0 ? (await seal.status()).t : status.required;
            return { kind: "data", data: rekeyStatusBody({ ...status, required }) };
          },
        },
        update: {
          summary: "Start a rekey.",
          handler: async (_context, fields, request) => {
            await checkTarget(seal, family);
            const shares = fields.get("secret_shares");
            const threshold = fields.get("secret_threshold");
            if (shares === undefined || threshold === undefined) {
              throw invalid("secret_shares and secret_threshold must be given");
            }
            const pgpKeys = await pgpKeysOf(request.body?.get("pgp_keys"), shares);
            const backup = fields.get("backup");
            if (backup && pgpKeys.length === 0) {
              throw invalid("backup needs pgp_keys, because shares are stored only in encrypted form");
            }
            const verify = fields.get("require_verification");
            const labels = fields.get("custodians") ?? [];
            const status = await operations.beginRekey({ shares, threshold, verify, pgpKeys, backup, labels });
            const view = await operations.look({ kind: "rekey" });
            return { kind: "data", data: { ...rekeyStatusBody(status), ceremony_id: view?.id ?? "" } };
          },
        },
        delete: {
          summary: "Cancel the current rekey; the current shares stay valid.",
          handler: async () => {
            if ((await operations.rekeyStatus()).nonce.length > 0) await operations.cancelRekey();
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Start, show or cancel a rekey.",
      description:
        "A rekey replaces the unseal key with its shares, the root key and the data key in one step. Afterwards the old shares " +
        "no longer open the cluster. Custodians approve it with the current shares. Anyone may read its status, because " +
        "custodians need its nonce; starting and cancelling it take a token with sudo.",
    }),
  );
}
