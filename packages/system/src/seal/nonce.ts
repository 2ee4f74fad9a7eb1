/** The nonce with which a custodian names the operation that a share is for. */
import { invalid } from "@strongroom/logical";
import { fromHex } from "@strongroom/runtime";

/** A UUID, with or without dashes. */
const NONCE = /^[0-9a-f]{8}(-?)[0-9a-f]{4}\1[0-9a-f]{4}\1[0-9a-f]{4}\1[0-9a-f]{12}$/i;

/**
 * Parses a nonce. Throws `LogicalError` for a malformed one, without revealing the right one. `operation` completes the
 * text.
 */
export function nonceOf(text: string | undefined, operation: string): Uint8Array {
  if (text !== undefined && NONCE.test(text)) return fromHex(text.replaceAll("-", ""));
  throw invalid(`'nonce' must be the nonce of the current ${operation}, as its start and its status show it`);
}
