/** `sys/batch-write`: writes many KV secrets in one transaction. Each write is checked like a request of its own. */

import {
  type BatchWrite,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import type { CoreResult } from "@strongroom/core/request";
import {
  checkBodyPath,
  DEFAULT_JSON_LIMITS,
  invalid,
  type JsonNode,
  type JsonObject,
  type JsonValue,
  LogicalError,
  parseJson,
  RawJson,
} from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import { type CopyServices, plannedCopy } from "./batch-copies.ts";

/** A write changes up to eight rows, and a command 4,096. */
export const MAX_WRITES = 500;

export function batchWritePath(services: CopyServices, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "batch-write",
    effect: "session",
    access: "authenticated",
    follows: "token",
    batch: "writes",
    omitsAuditedBody: true,
    omitsAuditedData: true,
    fields: {
      writes: {
        // The type "object" would merge a list of objects, and lose a write whose path occurs again.
        type: "json",
        secret: true,
        size: "body",
        description: `Maps up to ${MAX_WRITES} paths of KV mounts, such as secret/data/app, to the bodies of their writes.`,
      },
      copied_from: {
        type: "string",
        description:
          "The path that reads the secret, or the folder, from which the client has taken the values. Searches then follow the copy.",
        default: "",
      },
      copied_to: {
        type: "string",
        description: "With copied_from: the path of the one write, or the folder of all.",
        default: "",
      },
    },
    operations: {
      update: {
        summary: "Write many secrets, all or nothing.",
        handler: async (context, fields) => {
          requireBatchClient(context);
          const writes = writesOf(fields.get("writes"));
          const copy = {
            from: fields.get("copied_from"),
            to: fields.get("copied_to"),
            paths: writes.map(({ path }) => path),
          };
          const recordCopy =
            copy.from + copy.to === "" ? undefined : await plannedCopy(services, systems(), context, copy);
          const results = await context.batchOf(writes).write();
          recordCopy?.();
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

/** Throws `LogicalError` if the client's token or request rules out a batch. */
export function requireBatchClient({ request, bearer }: SystemContext): void {
  if (bearer.useLimited) throw invalid("a token with a limited number of uses cannot write a batch");
  if (request.wrapTtlSeconds !== undefined) throw invalid("a batch cannot be wrapped");
}

/** Throws `LogicalError` if the path of the write at `index` is malformed. */
export function checkWritePath(path: string, index: number): void {
  try {
    checkBodyPath(path);
  } catch (error) {
    if (!(error instanceof LogicalError)) throw error;
    throw new LogicalError(error.code, `${error.message} (write ${index + 1})`);
  }
}

export function emptyBody(): JsonObject {
  return present(parseJson(utf8("{}"), DEFAULT_JSON_LIMITS).object(), "a body is an object");
}

function writesOf(given: JsonNode | undefined): readonly BatchWrite[] {
  if (given?.isObject() !== true)
    throw invalid("writes must be an object that maps paths to the bodies of their writes");
  const members = given.members();
  if (members.length === 0 || members.length > MAX_WRITES) throw invalid(`writes must have 1 to ${MAX_WRITES} entries`);
  return members.map(({ key: path, value: body }, index) => {
    checkWritePath(path, index);
    if (!body.isObject()) throw invalid(`the body must be a JSON object (write ${index + 1}: ${path})`);
    return { path, operation: "update", body };
  });
}

/** Leaves out the custom metadata, since the whole response must fit into the row of an idempotency key. */
export function resultOf(result: CoreResult): JsonValue {
  if (result.kind !== "data") return { data: null };
  const { data, warnings } = result;
  const warned = warnings && { warnings };
  if (data === null || data instanceof RawJson) return { data, ...warned };
  const { custom_metadata: _, ...rest } = data;
  return { data: rest, ...warned };
}
