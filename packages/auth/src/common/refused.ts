import { LogicalError } from "@strongroom/logical";

/** A 400 that may depend on stored state, such as a role's constraints. */
export function refused(message: string): LogicalError {
  return new LogicalError("invalid_request", message, { fromState: true });
}
