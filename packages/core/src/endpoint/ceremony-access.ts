/** Starting a rekey or the generation of a root token needs a token with sudo, unless the listener waives that. */
import { PermissionDeniedError } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";
import type { SystemPath } from "./system-path.ts";

const ADVICE =
  "permission denied: this needs a token with sudo. If none is left, custodians create one with: strongroom ceremony start generate-root -with-share";

/** True if the request's listener serves the endpoint without a token. */
export function isOpenedByListener(declared: SystemPath | undefined, request: CoreRequest): boolean {
  const { openCeremonies, operation } = request;
  if (openCeremonies === undefined || operation === "help") return false;
  return declared?.ceremony?.listenerMayOpen === true && openCeremonies.includes(declared.ceremony.kind);
}

/** Adds the way out to a refusal at such an endpoint, because an operator meets it in an emergency. */
export function withCeremonyAdvice(error: unknown, declared: SystemPath | undefined): unknown {
  if (!(error instanceof PermissionDeniedError) || declared?.ceremony === undefined) return error;
  return new PermissionDeniedError(ADVICE, error.fromState);
}
