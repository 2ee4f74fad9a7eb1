/** `sys/audit-heads`: the public keys and the latest heads, with which audit files are verified. */
import { auditPublicKey } from "@strongroom/audit";
import { RawJson } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { readAuditHeads } from "../../audit/audit-heads.ts";
import type { CoreServices } from "../services.ts";
import { defineSystemPath, type SystemPath } from "../system-path.ts";

export function auditHeadsPath({ dependencies: { barrier } }: CoreServices): SystemPath {
  return defineSystemPath({
    pattern: "audit-heads",
    access: "policy",
    run: "transaction",
    reply: "envelope",
    fields: {},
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
