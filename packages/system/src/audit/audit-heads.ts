/** `sys/audit-heads`: the public keys and the latest heads, with which audit files are verified. */
import { auditPublicKey } from "@strongroom/audit";
import { readAuditHeads } from "@strongroom/core/audit";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { RawJson } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";

export function auditHeadsPath({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "audit-heads",
    access: "policy",
    operations: {
      read: {
        summary: "Show the public keys and the latest heads of the audit streams.",
        handler: async ({ transaction }) => {
          const streams = new RawJson(utf8(JSON.stringify(await readAuditHeads(transaction, barrier))));
          return { kind: "data", data: { version: 1, keys: [{ ...auditPublicKey(barrier) }], streams } };
        },
      },
    },
    synopsis: "The public keys and the latest heads of the audit streams.",
    description:
      "`strongroom audit verify` checks audit files against these. They contain no secret and no content of a record.",
  });
}
