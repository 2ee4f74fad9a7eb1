/** `sys/audit-hash/:path`: the hash of a value as it appears in the audit records. */

import { type CoreServices, defineSystemPath, type SystemPath, withoutTrailingSlash } from "@strongroom/core/endpoint";
import { invalid, refused } from "@strongroom/logical";
import { devicePath } from "./audit.ts";
import { importedHashes } from "./imported-salts.ts";

export function auditHashPath({
  auditTable,
  dependencies,
  namespaceKeys,
}: Pick<CoreServices, "auditTable" | "dependencies" | "namespaceKeys">): SystemPath {
  return defineSystemPath({
    pattern: "audit-hash/*path",
    effect: "none",
    names: { path: withoutTrailingSlash },
    access: "policy",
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
          if (input === undefined || input === "") throw invalid('the "input" parameter is empty');
          const at = devicePath(fields.get("path"));
          const { devices } = auditTable.settings(context.transaction);
          const old = importedHashes({ namespaceKeys }, context.transaction, { device: at, input });
          if (old.length === 0 && devices.every(({ path }) => path !== at)) {
            throw refused(`unknown audit backend "${at}"`);
          }
          return {
            kind: "data",
            data: { hash: dependencies.audit.hash(input), ...(old.length > 0 && { imported_hashes: old }) },
          };
        },
      },
    },
    synopsis: "The HMAC of a value, for finding it in the audit records.",
    description:
      "All devices and nodes use the same salt, so a value always has the same HMAC. After a complete move, imported_hashes has those in the records of the old server's device.",
  });
}
