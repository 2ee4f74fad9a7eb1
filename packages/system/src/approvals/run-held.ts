/** Answers with an approved call. It goes through the whole pipeline again, so the rights of that moment decide. */
import type { SystemContext } from "@strongroom/core/endpoint";
import { type LogicalResponse, refused } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { requireApproved } from "./checks.ts";
import type { FoundRequest } from "./held-requests.ts";
import { openToken } from "./sealed-token.ts";

/** The call runs with the token that made it, which `wrappingToken` decrypts, or else with the client's. Throws `LogicalError`. */
export function runHeld(context: SystemContext, found: FoundRequest, wrappingToken?: Uint8Array): LogicalResponse {
  const { requests, request } = found;
  requireApproved(found);
  const payload = requests.payloadOf(request);
  if (payload === undefined || request.subject.kind !== "call") {
    throw refused("the namespace of the request is sealed, locked or deleted");
  }
  const { id, token, remoteAddress, remotePort, clientCertificates, deadlineMs, signal } = context.request;
  const { namespace, path, body, contentType } = payload;
  const { operation } = request.subject;
  const wrapTtlSeconds = payload.wrapTtlSeconds ?? context.request.wrapTtlSeconds;
  context.forwarded = {
    id: `${id}.1`,
    operation: operation === "create" ? "update" : operation,
    namespace,
    path,
    query: new Map(payload.query),
    token: wrappingToken ? openToken(payload.sealedToken, wrappingToken) : present(token, "the path needs a token"),
    approved: request.id,
    remoteAddress,
    clientCertificates,
    deadlineMs,
    ...(remotePort !== undefined && { remotePort }),
    ...(signal && { signal }),
    ...(body !== undefined && { body: Buffer.from(body, "base64") }),
    ...(contentType !== undefined && { contentType }),
    ...(wrapTtlSeconds !== undefined && { wrapTtlSeconds }),
  };
  return { kind: "empty" };
}
