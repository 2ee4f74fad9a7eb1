/** Creates the errors of attempts in the form that grpc-js gives them. */
import { Metadata, type status } from "@grpc/grpc-js";
import type { BatchedResult } from "@strongroom/proto";
import { CODE_METADATA, REQUEST_ID_METADATA, SUBCODE_METADATA, type TryError } from "./failure.ts";

export function tryError(code: status, details: string, sent: boolean): TryError {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata(), sent });
}

/** Returns the error with which a unary call would have failed. */
export function resultError(
  { code, subcode, message, status }: NonNullable<BatchedResult["error"]>,
  requestId: string,
): TryError {
  const error = tryError(status, message, true);
  error.metadata.set(CODE_METADATA, code);
  if (subcode !== "") error.metadata.set(SUBCODE_METADATA, subcode);
  error.metadata.set(REQUEST_ID_METADATA, requestId);
  return error;
}
