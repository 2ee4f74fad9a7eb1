import { LogicalError } from "@strongroom/logical";

/** The error for a request that the current state does not allow. */
export function refused(message: string): LogicalError {
  return new LogicalError("invalid_request", message, { fromState: true });
}
