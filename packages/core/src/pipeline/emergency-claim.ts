/** Decides whether a client passes protections by claiming an emergency: it needs sudo and a reason (ADR 139). */
import { invalid } from "@strongroom/logical";
import type { EmergencyPass } from "../endpoint/gatekeeper.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";
import type { MetProtection } from "../shares/protections.ts";
import type { Authorization } from "./authorize.ts";
import { headerText, MAX_REASON_LENGTH } from "./justification.ts";

const EMERGENCY_HEADER = "strongroom-emergency";

/** The protections that a write passes without their approvers. */
export type Emergency = Pick<EmergencyPass, "reason" | "protections">;

export function claimsEmergency({ header }: CoreRequest): boolean {
  return header !== undefined && header(EMERGENCY_HEADER).length > 0;
}

/** Throws `PermissionDeniedError` without sudo on each change, and `LogicalError` for an unusable reason. */
export function emergencyOf(
  request: CoreRequest,
  { acl, sudo, query }: Authorization,
  protections: readonly MetProtection[],
): Emergency {
  const reason = headerText(request, EMERGENCY_HEADER).trim().toWellFormed();
  if (reason === "" || reason.length > MAX_REASON_LENGTH)
    throw invalid(`an emergency needs a reason of at most ${MAX_REASON_LENGTH} characters`);
  for (const { by } of acl.root ? [] : protections) {
    if (by === undefined ? sudo : by.some(({ path }) => acl.capabilities(path).includes("sudo"))) continue;
    const path = JSON.stringify(by?.[0]?.path ?? query.path);
    throw new PermissionDeniedError(
      `permission denied: passing a protection in an emergency needs sudo on ${path}`,
      true,
      "protected_folder",
    );
  }
  return { reason, protections };
}
