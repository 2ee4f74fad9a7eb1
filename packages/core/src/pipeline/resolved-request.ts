import type { Target } from "../endpoint/target.ts";
import type { ResolvedRequest } from "../idempotency/answer-seal.ts";
import { credentialHeaders } from "./mount-headers.ts";
import type { RequestState } from "./request-state.ts";

/** Returns the request as its handler depends on it, for the idempotency key. */
export function resolvedRequest({ sent, request }: RequestState, target: Target): ResolvedRequest {
  const namespaces = sent.path.slice(0, sent.path.length - request.path.length);
  const path = target.match?.route.keepsSpelling === true ? request.path : target.path;
  return { path: namespaces + path, credentials: credentialHeaders(target, request.header) };
}
