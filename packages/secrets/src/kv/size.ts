/** The size limit of a secret's JSON. */
import { LogicalError } from "@strongroom/logical";
import { LIMITS } from "@strongroom/storage";

/** The rest of a row is for its header, name and encryption overhead. */
export const MAX_VERSION_BYTES: number = LIMITS.rowBytes - 16 * 1024;

/** Throws `LogicalError` value_too_large if the JSON does not fit into a version. */
export function checkSize(json: Uint8Array): void {
  if (json.length <= MAX_VERSION_BYTES) return;
  throw new LogicalError(
    "value_too_large",
    `the secret has ${json.length} bytes of JSON, and a version may have at most ${MAX_VERSION_BYTES}`,
  );
}
