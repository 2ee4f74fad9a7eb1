import { KubernetesError } from "@strongroom/cloud/kubernetes";
import { StrongroomError } from "@strongroom/runtime";

/** A fault in an object or a setting that its author must correct. The message contains no secret's value. */
export class SetupError extends StrongroomError {
  readonly code = "invalid_setup";
}

/** Returns the HTTP status if the error is an answer of the API server. */
export function statusOf(error: unknown): number | undefined {
  return error instanceof KubernetesError ? error.responseStatus : undefined;
}
