/** The right to search the audit trail: read and sudo on `sys/audit-tail`. */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { requireRequest } from "@strongroom/core/streams";
import type { FieldSchemas } from "@strongroom/logical";

type Context = Omit<SystemContext, "transaction">;

/** Throws unless the request's token may search the audit trail. Returns a function that checks this again. */
export function requireAuditAccess(
  { streams }: Pick<CoreServices, "streams">,
  context: Context,
  fields: FieldSchemas,
): () => void {
  const withAccess = streams.admit(context);
  const request = { ...context.request, path: "sys/audit-tail" };
  const authorize = (): void => withAccess((acl) => requireRequest(acl, request, { sudo: true, fields }));
  authorize();
  return authorize;
}

/** Returns a test whether the token could make its request for another path. A rule may limit that parameter. */
export function searchablePaths(
  { streams }: Pick<CoreServices, "streams">,
  context: Context,
  fields: FieldSchemas,
): (path: string) => boolean {
  const withAccess = streams.admit(context);
  const asked = { path: "sys/audit-tail", operation: "read", sudo: true, route: { fields } } as const;
  return (path) => {
    const query = new Map([...context.request.query, ["path", [path]]]);
    return withAccess((acl) => acl.checkParameters(asked, query).outcome === "allowed");
  };
}
