/** The usual refusals of an engine. */
import { LogicalError } from "@strongroom/runtime";

/** Tells apart the refusals that a client can act on. `error-meanings.ts` of the API must describe each. */
export type RefusalSubcode =
  | "approvals_missing"
  | "cannot_return"
  | "extension_not_allowed"
  | "in_use"
  | "no_password_login"
  | "not_counted"
  | "not_in_trash"
  | "object_changed"
  | "older_cluster"
  | `request_${"done" | "refused" | "withdrawn"}`
  | `rival_${"lives" | "undecided"}`
  | "root_namespace_only"
  | "still_deleting"
  | "too_many_requests"
  | `unknown_${"holder" | "issuer" | "request" | "snapshot"}`;

/** Returns the error for a request that a role or other stored state does not allow. */
export function refused(message: string, subcode?: RefusalSubcode): LogicalError {
  return new LogicalError("invalid_request", message, { fromState: true, ...(subcode && { subcode }) });
}

/** Returns the error for a field that is wrong in combination with stored settings. */
export function refusedField(message: string): LogicalError {
  return new LogicalError("invalid_field", message, { fromState: true });
}

/** Returns the error for a request that is wrong whatever is stored. */
export function invalid(message: string, cause?: unknown): LogicalError {
  return new LogicalError("invalid_request", message, { cause });
}

/** Returns the error for a field that is wrong whatever is stored. */
export function invalidField(message: string): LogicalError {
  return new LogicalError("invalid_field", message);
}

/** Makes the check of a later call at the write of a setting, and returns its refusal as a warning about `subject`. */
export function warningsOf(subject: string, check: () => unknown): readonly string[] {
  try {
    check();
    return [];
  } catch (error) {
    if (!(error instanceof LogicalError)) throw error;
    return [`${subject} will fail: ${error.message}`];
  }
}

/** Works like `warningsOf`, but throws for an address with a user or a query, whose password a read would show. */
export function addressWarnings(address: string, check: (address: string) => unknown): readonly string[] {
  if (/[@?#]/.test(address)) check(address);
  return warningsOf("Connections", () => check(address));
}

/** Returns the error for a caller whom the stored state does not permit. */
export function denied(reason: string): LogicalError {
  return new LogicalError("permission_denied", `permission denied: ${reason}`, { fromState: true });
}
