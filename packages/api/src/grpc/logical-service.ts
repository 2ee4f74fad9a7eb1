/** `LogicalService`: any path of the HTTP API, with the same request and response bodies. */
import { LiveStream, type ResponseHold, releaseAll } from "@strongroom/core";
import { LogicalError } from "@strongroom/logical";
import { type ExecuteRequest, type LogicalService, Operation } from "@strongroom/proto";
import { NO_BYTES } from "@strongroom/runtime";
import { parseQuery } from "../http/request-target.ts";
import { type Reply, resultReply } from "../http/response-body.ts";
import type { Call, CoreCaller, RequestParts } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { GrpcRefusal } from "./errors.ts";
import { checkedPath } from "./paths.ts";

const OPERATIONS = new Map<Operation, RequestParts["operation"]>([
  [Operation.READ, "read"],
  [Operation.WRITE, "update"],
  [Operation.PATCH, "patch"],
  [Operation.DELETE, "delete"],
  [Operation.LIST, "list"],
  [Operation.HELP, "help"],
]);

/** Well below the 4 MiB that gRPC clients accept by default. */
const CHUNK_BYTES = 1024 * 1024;

export function logicalHandlers(core: CoreCaller): Handlers<typeof LogicalService> {
  async function send(call: Call, request: RequestParts): Promise<Reply> {
    const result = await core.callWithOptionalToken(call, request);
    if (result.kind === "not-found") throw new GrpcRefusal("not_found", "there is nothing at this path");
    return resultReply(result, call.id);
  }

  return {
    async execute(request, call) {
      const added: [string, string][] = [];
      const reply = await send(call, { ...requestParts(request), answerHeaders: (headers) => added.push(...headers) });
      const { status, contentType = "", body = NO_BYTES, headers = [], stream } = reply;
      if (stream !== undefined) {
        await stream[Symbol.asyncIterator]().return?.();
        throw new LogicalError("invalid_request", "this path returns a stream: use the method Download");
      }
      return { status, contentType, body, headers: Object.fromEntries([...headers, ...added]) };
    },

    async *download({ path, query }, call) {
      const holds: ResponseHold[] = [];
      try {
        const asked = { operation: "read", path: checkedPath(path), query: parseQuery(query), holds } as const;
        const { status, stream, body = NO_BYTES } = await send(call, asked);
        if (status >= 400) {
          throw new LogicalError("invalid_request", `this path returned status ${status}: use the method Execute`);
        }
        if (stream instanceof LiveStream) {
          // It has a share of its own, which must return as soon as the client has gone.
          releaseAll(holds);
          call.signal.throwIfAborted();
          call.signal.addEventListener("abort", () => stream.end());
        }
        for await (const piece of stream ?? [body]) {
          for (let at = 0; at < piece.length; at += CHUNK_BYTES) yield { chunk: piece.subarray(at, at + CHUNK_BYTES) };
        }
      } finally {
        releaseAll(holds);
      }
    },
  };
}

function requestParts(request: ExecuteRequest): RequestParts {
  const { body, wrapTtlSeconds } = request;
  const operation = OPERATIONS.get(request.operation);
  if (operation === undefined) throw new LogicalError("invalid_request", "operation is missing or unknown");
  const takesBody = operation === "update" || operation === "patch";
  if (!takesBody && body.length > 0) {
    throw new LogicalError("invalid_request", "only a write or a patch has a body: give parameters in query");
  }
  const path = checkedPath(request.path);
  const contentType =
    request.contentType || (operation === "patch" ? "application/merge-patch+json" : "application/json");
  return {
    operation,
    path: operation === "list" && !path.endsWith("/") ? `${path}/` : path,
    query: parseQuery(request.query),
    idempotencyKey: request.requestId,
    ...(takesBody && { body, contentType }),
    ...(wrapTtlSeconds > 0 && { wrapTtlSeconds }),
  };
}
