/** `sys/batch-recover`: recovers many KV secrets of the loaded snapshot in one transaction. Each is checked like a request of its own. */

import { type BatchWrite, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, type JsonNode } from "@strongroom/logical";
import { checkWritePath, emptyBody, MAX_WRITES, requireBatchClient, resultOf } from "./batch-write.ts";

const MODES = ["plan", "missing", "changed"];

export function batchRecoverPath(): SystemPath {
  return defineSystemPath({
    pattern: "batch-recover",
    effect: "session",
    access: "authenticated",
    follows: "token",
    batch: "writes",
    omitsAuditedBody: true,
    omitsAuditedData: true,
    fields: {
      snapshot_id: { type: "string", default: "", description: "The id of the loaded snapshot." },
      mode: {
        type: "string",
        default: "missing",
        description:
          "plan writes nothing, missing writes the secrets without a value, and changed also replaces newer values.",
      },
      paths: {
        type: "json",
        size: "body",
        description: `Maps up to ${MAX_WRITES} paths of KV mounts, such as secret/data/app, to their paths in the snapshot.`,
      },
    },
    operations: {
      update: {
        summary: "Recover many secrets of a loaded snapshot, all or nothing.",
        handler: async (context, fields) => {
          requireBatchClient(context);
          const [id, mode] = [fields.get("snapshot_id"), fields.get("mode")];
          if (id === "" || id.includes(":")) throw invalid("snapshot_id must be the id of the loaded snapshot");
          if (!MODES.includes(mode)) throw invalid(`mode must be one of ${MODES.join(", ")}`);
          const results = await context.batchOf(recoveriesOf(fields.get("paths"), `${id}:${mode}`)).write();
          return { kind: "data", data: { results: results.map(resultOf) } };
        },
      },
    },
    synopsis: "Many recoveries in one write, all or nothing.",
    description:
      "It needs no rule of its own. Each recovery is authorized, limited and audited like a single one. Its result says " +
      "whether today's value was missing, equal or different, or the secret absent from the snapshot. A plan is never held: " +
      '"needs_approval" says that its write would be. If one is refused, ' +
      "nothing is written, and the error names it.",
  });
}

function recoveriesOf(given: JsonNode | undefined, snapshot: string): readonly BatchWrite[] {
  const members = given?.isObject() === true ? given.members() : [];
  if (members.length === 0 || members.length > MAX_WRITES)
    throw invalid(`paths must be an object with 1 to ${MAX_WRITES} entries`);
  const body = emptyBody();
  return members.map(({ key: path, value }, index) => {
    const source = value.asString();
    if (source === undefined) throw invalid(`the path in the snapshot must be a string (write ${index + 1})`);
    for (const each of [path, source]) checkWritePath(each, index);
    const query = new Map([["recover_snapshot_id", [snapshot]]]);
    if (source !== path) query.set("recover_source_path", [source]);
    return { path, operation: "update", body, query };
  });
}
