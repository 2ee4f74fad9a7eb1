/** Builds the JSON body of a request from the fields of a message. */
import { utf8 } from "@strongroom/runtime";

/**
 * Omits undefined fields. Handlers leave out a field that has its zero value, because the endpoint's default must apply
 * and because a policy's `allowed_parameters` sees every field that is sent.
 */
export function jsonBody(fields: Readonly<Record<string, unknown>>): Uint8Array {
  return utf8(JSON.stringify(fields));
}

/** The fields that do not have protobuf's zero value. */
export function nonZero(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const isSet = (value: unknown): boolean => Boolean(value instanceof Object ? Object.keys(value).length : value);
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => isSet(value)));
}
