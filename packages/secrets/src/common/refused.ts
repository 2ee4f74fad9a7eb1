/** The refusal of a request that depends on a role or another stored setting. */
import { LogicalError } from "@strongroom/logical";

export function refused(message: string): LogicalError {
  return new LogicalError("invalid_request", message, { fromState: true });
}
