/** The questions that streams ask of a token's policies. */
import type { FieldSchemas } from "@strongroom/logical";
import type { CompiledAcl } from "@strongroom/policy";
import { deniedByPolicy } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";

/** True if a read of `path` without parameters and without wrapping is allowed. */
export function mayRead(acl: CompiledAcl, path: string): boolean {
  return acl.checkParameters({ path, operation: "read" }, undefined).outcome === "allowed";
}

/** Throws `PermissionDeniedError` unless the policies still allow the request that opened a stream. */
export function requireRequest(
  acl: CompiledAcl,
  { path, query }: CoreRequest,
  { sudo, fields }: { readonly sudo: boolean; readonly fields: FieldSchemas },
): void {
  const asked = { path, operation: "read", sudo, route: { fields } } as const;
  if (acl.checkParameters(asked, query).outcome !== "allowed") throw deniedByPolicy();
}
