/** Reads the PEM in a request's fields, and turns the errors of the X.509 package into refusals. */

import { LogicalError } from "@strongroom/runtime";
import { type PemKind, type ReadBlock, readPem, X509Error } from "@strongroom/x509/pem";
import { invalid } from "./errors.ts";

/** As `readPem`, but throws `LogicalError`, which names the field. */
export function readPemField(
  name: string,
  text: string,
  used: readonly PemKind[],
  harmless: readonly PemKind[] = [],
): ReadBlock[] {
  try {
    return readPem(text, used, harmless);
  } catch (cause) {
    throw cause instanceof X509Error ? invalid(`${name}: ${cause.message}`, cause) : cause;
  }
}

/** Returns a `LogicalError` for an `X509Error`, and any other error as it is. */
export function asRefusal(error: unknown): unknown {
  return error instanceof X509Error ? new LogicalError(error.code, error.message, { cause: error }) : error;
}
