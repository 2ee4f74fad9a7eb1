/** `sys/batch-delete`: deletes many KV secrets in one transaction. Each deletion is checked like a request of its own. */

import { type BatchWrite, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, type JsonNode } from "@strongroom/logical";
import { planned } from "../common/planned.ts";
import { checkWritePath, emptyBody, MAX_WRITES, requireBatchClient, resultOf } from "./batch-write.ts";

export function batchDeletePath(): SystemPath {
  return defineSystemPath({
    pattern: "batch-delete",
    effect: "session",
    access: "authenticated",
    follows: "token",
    batch: "writes",
    omitsAuditedBody: true,
    omitsAuditedData: true,
    fields: {
      paths: {
        // The type "string-slice" would trim the names.
        type: "json",
        size: "body",
        description: `A list of up to ${MAX_WRITES} paths of KV mounts, such as secret/metadata/app.`,
      },
      plan: {
        type: "bool",
        default: false,
        description: 'Make all checks, and delete nothing. "refusal" then has the first error, or is empty.',
      },
    },
    operations: {
      update: {
        summary: "Delete many secrets, all or nothing.",
        handler: async (context, fields) => {
          requireBatchClient(context);
          const batch = context.batchOf(deletionsOf(fields.get("paths")));
          if (fields.get("plan")) return await planned(context, () => batch.rehearse().then(() => ({})));
          return { kind: "data", data: { results: (await batch.write()).map(resultOf) } };
        },
      },
    },
    synopsis: "Many deletions in one write, all or nothing.",
    description:
      "It needs no rule of its own. Each deletion is authorized, limited and audited like a single one, and gets its own entry " +
      "in the trash. If one is refused, nothing is deleted, and the error names it.",
  });
}

function deletionsOf(given: JsonNode | undefined): readonly BatchWrite[] {
  const paths = given?.kind === "array" ? given.elements() : [];
  if (paths.length === 0 || paths.length > MAX_WRITES)
    throw invalid(`paths must be a list of 1 to ${MAX_WRITES} paths`);
  const body = emptyBody();
  return paths.map((element, index) => {
    const path = element.asString();
    if (path === undefined) throw invalid(`the path must be a string (write ${index + 1})`);
    checkWritePath(path, index);
    return { path, operation: "delete", body };
  });
}
