import { CallError } from "@strongroom/delivery";

/** Returns the error with `subject`, such as a path, in place of its request. */
export function callErrorAbout(subject: string, cause: CallError): CallError {
  const { code, address, grpcStatus, reason } = cause;
  return new CallError(`${subject}: ${reason}`, { code, address, grpcStatus, cause });
}
