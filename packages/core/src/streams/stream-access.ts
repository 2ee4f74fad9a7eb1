/** The questions that streams ask of a token's policies. */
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
  { sudo }: { readonly sudo: boolean },
): void {
  if (acl.checkParameters({ path, operation: "read", sudo }, query).outcome !== "allowed") throw deniedByPolicy();
}
