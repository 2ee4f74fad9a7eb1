import { CallError } from "@strongroom/delivery";

/** Returns the error with `subject`, such as a path, before its message. */
export function callErrorAbout(subject: string, cause: CallError): CallError {
  const { code, address, grpcStatus, message } = cause;
  return new CallError(`${subject}: ${message}`, { code, address, grpcStatus, cause });
}
