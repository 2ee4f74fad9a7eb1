/**
 * Answers with an approved call. A write that its last approval has applied gets its stored response. Any other call goes through
 * the whole pipeline again, so the rights of that moment decide.
 */

import { inNamespace } from "@strongroom/core/common";
import type { CoreServices, SentCall, SystemContext } from "@strongroom/core/endpoint";
import { decodeAnswer } from "@strongroom/core/pipeline";
import type { CoreResult } from "@strongroom/core/request";
import { type LogicalResponse, refused } from "@strongroom/logical";
import { assert, present } from "@strongroom/runtime";
import { requireApproved } from "./checks.ts";
import type { FoundRequest } from "./held-requests.ts";
import type { HeldRequest, Payload } from "./request-rows.ts";
import { openToken } from "./sealed-token.ts";

type Services = Pick<CoreServices, "wrapper">;

/** The call runs with the token that made it, which `wrappingToken` decrypts, or else with the client's. Throws `LogicalError`. */
export function runHeld(
  services: Services,
  context: SystemContext,
  found: FoundRequest,
  wrappingToken?: Uint8Array,
): LogicalResponse {
  const { requests, request } = found;
  context.replayed = storedResponse(services, context, found);
  if (context.replayed !== undefined) return { kind: "empty" };
  requireApproved(found);
  const payload = requests.payloadOf(request);
  if (payload === undefined) throw refused("the namespace of the request is sealed, locked or deleted");
  const { id, token, remoteAddress, remotePort, clientCertificates, deadlineMs, signal, wrapTtlSeconds } =
    context.request;
  context.forwarded = {
    ...(wrapTtlSeconds !== undefined && { wrapTtlSeconds }),
    ...sentCall(request, payload),
    id: `${id}.1`,
    namespace: payload.namespace,
    token: wrappingToken ? openToken(payload.sealedToken, wrappingToken) : present(token, "the path needs a token"),
    approved: request.id,
    remoteAddress,
    clientCertificates,
    deadlineMs,
    ...(remotePort !== undefined && { remotePort }),
    ...(signal && { signal }),
  };
  return { kind: "empty" };
}

export function sentCall({ subject }: HeldRequest, payload: Payload): SentCall {
  assert(subject.kind === "call", "only a call has a payload");
  const { path, query, body, contentType, wrapTtlSeconds } = payload;
  return {
    operation: subject.operation === "create" ? "update" : subject.operation,
    path,
    query: new Map(query),
    ...(body !== undefined && { body: Buffer.from(body, "base64") }),
    ...(contentType !== undefined && { contentType }),
    ...(wrapTtlSeconds !== undefined && { wrapTtlSeconds }),
  };
}

/** Wraps it if the write has asked for that. */
function storedResponse({ wrapper }: Services, context: SystemContext, found: FoundRequest): CoreResult | undefined {
  const { requests, request } = found;
  const response = requests.takeResponse(request);
  if (response === undefined) return undefined;
  const { path, wrapTtlSeconds, answer } = response;
  const result = decodeAnswer(Buffer.from(answer, "base64"));
  if (wrapTtlSeconds === undefined || !wrapper.wraps(result)) return result;
  const { tx, nowMs } = requests;
  const wrapping = { request: { id: context.request.id, path, wrapTtlSeconds }, origin: request.origin ?? {}, nowMs };
  const place = present(requests.placeOf(request), "the response was read there");
  return inNamespace(tx, place, () => wrapper.wrap(tx, result, wrapping));
}
