/** The right to search the audit trail: read and sudo on `sys/audit-tail`. */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { requireRequest } from "@strongroom/core/streams";
import type { FieldSchemas } from "@strongroom/logical";

/** Throws unless the request's token may search the audit trail. Returns a function that checks this again. */
export function requireAuditAccess(
  { streams }: Pick<CoreServices, "streams">,
  context: Omit<SystemContext, "transaction">,
  fields: FieldSchemas,
  query: ReadonlyMap<string, readonly string[]> = context.request.query,
): () => void {
  const withAccess = streams.admit(context);
  const request = { ...context.request, path: "sys/audit-tail", query };
  const authorize = (): void => withAccess((acl) => requireRequest(acl, request, { sudo: true, fields }));
  authorize();
  return authorize;
}
