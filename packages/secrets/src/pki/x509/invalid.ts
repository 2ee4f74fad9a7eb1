/** The refusal of input that is wrong in every state of the mount. */
import { LogicalError } from "@strongroom/logical";

export function invalid(message: string): LogicalError {
  return new LogicalError("invalid_request", message);
}
