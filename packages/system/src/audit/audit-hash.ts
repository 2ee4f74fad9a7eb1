/** `sys/audit-hash/:path`: the hash of a value as it appears in the audit records. */

import { type CoreServices, defineSystemPath, type SystemPath, withoutTrailingSlash } from "@strongroom/core/endpoint";
import { LogicalError, refused } from "@strongroom/logical";
import { devicePath } from "./audit.ts";

export function auditHashPath({
  auditTable,
  dependencies,
}: Pick<CoreServices, "auditTable" | "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "audit-hash/*path",
    effect: "none",
    names: { path: withoutTrailingSlash },
    access: "policy",
    run: "transaction",
    reply: "top-level",
    fields: {
      path: { type: "string", description: "An audit device." },
      input: { type: "string", secret: true, size: "body", description: "The value to hash." },
    },
    operations: {
      update: {
        summary: "Compute the HMAC of a value.",
        handler: (context, fields) => {
          const input = fields.get("input");
          if (input === undefined || input === "")
            throw new LogicalError("invalid_request", 'the "input" parameter is empty');
          const at = devicePath(fields.get("path"));
          const { devices } = auditTable.settings(context.transaction);
          if (devices.every(({ path }) => path !== at)) {
            throw refused(`unknown audit backend "${at}"`);
          }
          return { kind: "data", data: { hash: dependencies.audit.hash(input) } };
        },
      },
    },
    synopsis: "The HMAC of a value, for finding it in the audit records.",
    description: "All devices and nodes use the same salt, so a value always has the same HMAC.",
  });
}
