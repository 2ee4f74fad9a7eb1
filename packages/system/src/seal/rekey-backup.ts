/** `sys/rekey/backup` and its other names: the stored shares, encrypted to their custodians' PGP keys. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { deleteKeyBackup, readKeyBackup } from "@strongroom/core/node";
import { invalid } from "@strongroom/logical";
import { REKEY_FAMILIES } from "./rekey-family.ts";

export function rekeyBackupPaths({
  dependencies: { barrier },
}: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  return REKEY_FAMILIES.map(({ backup }) =>
    defineSystemPath({
      pattern: backup,
      withoutTrash: "Its purpose is that the cluster no longer stores these shares.",
      effect: { class: "access", sameAs: "rekey/backup" },
      access: "sudo",
      reply: "top-level",
      operations: {
        read: {
          summary: "Show the encrypted shares that the last rekey stored.",
          handler: ({ transaction }) => {
            const stored = readKeyBackup(transaction, barrier);
            if (stored === undefined) throw invalid("no backed-up keys found");
            const base64 = Object.entries(stored.keys).map(([fingerprint, messages]) => [
              fingerprint,
              messages.map((message) => Buffer.from(message, "hex").toString("base64")),
            ]);
            const { nonce, keys } = stored;
            return { kind: "data", data: { nonce, keys, keys_base64: Object.fromEntries(base64) } };
          },
        },
        delete: {
          summary: "Delete the encrypted shares.",
          handler: ({ transaction }) => {
            deleteKeyBackup(transaction, barrier);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Encrypted shares of the last rekey.",
      description:
        "A rekey with pgp_keys and backup stores each share as a message to its custodian's key, together with the new seal. " +
        "Delete them when every custodian has decrypted a share.",
    }),
  );
}
