/**
 * The name of a secret and the paths of its rows: `metadata/<key>`, and a row for each version at `versions/<key>/<n>`,
 * so that reading one version decrypts no other. The number is always the last segment, so keys and versions cannot
 * collide.
 */
import { type Fields, invalid, LogicalError } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";

/** A row's path may have 4 KiB and 64 segments. These limits leave room for the text around the key. */
const MAX_KEY_BYTES = 4064;
const MAX_KEY_SEGMENTS = 62;

/** The `path` captured by a secret's endpoint. Throws `LogicalError` if it cannot name a secret. */
export function secretKey(fields: Fields<{ readonly path: typeof PATH_FIELD }>): string {
  return checkKey(fields.get("path") ?? "");
}

/** Returns a valid key unchanged. Throws `LogicalError` if `key` cannot name a secret. */
export function checkKey(key: string): string {
  if (key === "") throw invalid("missing path");
  if (key.endsWith("/")) throw new LogicalError("invalid_path", "a secret's path cannot end in '/'");
  // A UTF-16 unit takes at most three bytes.
  if (key.length * 3 > MAX_KEY_BYTES && utf8(key).length > MAX_KEY_BYTES) {
    throw new LogicalError("invalid_path", `a secret's path may have at most ${MAX_KEY_BYTES} bytes`);
  }
  if (key.length >= MAX_KEY_SEGMENTS && key.split("/", MAX_KEY_SEGMENTS + 1).length > MAX_KEY_SEGMENTS) {
    throw new LogicalError("invalid_path", `a secret's path may have at most ${MAX_KEY_SEGMENTS} segments`);
  }
  return key;
}

/** Works like `secretKey`, for reads. Returns `undefined` for the root and folders, where no secret can be. */
export function readableKey(fields: Parameters<typeof secretKey>[0]): string | undefined {
  const path = fields.get("path") ?? "";
  return path === "" || path.endsWith("/") ? undefined : secretKey(fields);
}

/** Returns the path as a folder: empty, or with a slash at the end. */
export function asFolder(path = ""): string {
  return path === "" || path.endsWith("/") ? path : `${path}/`;
}

/** The field captured by every endpoint of a secret. */
export const PATH_FIELD = { type: "string", description: "The secret's path." } as const;
