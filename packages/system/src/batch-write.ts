/** `sys/batch-write`: writes many KV secrets in one transaction. Each write is checked like a request of its own. */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { CoreResult } from "@strongroom/core/request";
import {
  checkBodyPath,
  invalid,
  type JsonNode,
  type JsonObject,
  type JsonValue,
  LogicalError,
  RawJson,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";

/** A write changes up to eight rows, and a command 4,096. */
const MAX_WRITES = 500;

export function batchWritePath(): SystemPath {
  return defineSystemPath({
    pattern: "batch-write",
    effect: "session",
    access: "authenticated",
    follows: "token",
    batch: "writes",
    omitsAuditedData: true,
    fields: {
      writes: {
        // The type "object" would merge a list of objects, and lose a write whose path occurs again.
        type: "json",
        secret: true,
        size: "body",
        description: `Maps up to ${MAX_WRITES} paths of KV mounts, such as secret/data/app, to the bodies of their writes.`,
      },
    },
    operations: {
      update: {
        summary: "Write many secrets, all or nothing.",
        handler: async ({ request, bearer, writeAll }, fields) => {
          if (bearer.useLimited) throw invalid("a token with a limited number of uses cannot write a batch");
          if (request.wrapTtlSeconds !== undefined) throw invalid("a batch cannot be wrapped");
          const results = await present(writeAll, "the path is a batch of writes")(writesOf(fields.get("writes")));
          return { kind: "data", data: { results: results.map(resultOf) } };
        },
      },
    },
    synopsis: "Many secrets in one write, all or nothing.",
    description:
      "It needs no rule of its own. Each write is authorized, limited and audited like a single one, and may have a " +
      "check-and-set. If one is refused, nothing is written, and the error names it.",
  });
}

function writesOf(given: JsonNode | undefined): ReadonlyMap<string, JsonObject> {
  if (given?.isObject() !== true)
    throw invalid("writes must be an object that maps paths to the bodies of their writes");
  const members = given.members();
  if (members.length === 0 || members.length > MAX_WRITES) throw invalid(`writes must have 1 to ${MAX_WRITES} entries`);
  return new Map(
    members.map(({ key: path, value: body }, index) => {
      try {
        checkBodyPath(path);
      } catch (error) {
        if (!(error instanceof LogicalError)) throw error;
        throw new LogicalError(error.code, `${error.message} (write ${index + 1})`);
      }
      if (!body.isObject()) throw invalid(`the body must be a JSON object (write ${index + 1}: ${path})`);
      return [path, body];
    }),
  );
}

/** Leaves out the custom metadata, since the whole response must fit into the row of an idempotency key. */
function resultOf(result: CoreResult): JsonValue {
  if (result.kind !== "data") return { data: null };
  const { data, warnings } = result;
  const warned = warnings && { warnings };
  if (data === null || data instanceof RawJson) return { data, ...warned };
  const { custom_metadata: _, ...rest } = data;
  return { data: rest, ...warned };
}
