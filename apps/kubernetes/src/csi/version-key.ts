/** The key of the object versions. The driver publishes those, so a plain hash would allow guessing a value. */
import { createHmac } from "node:crypto";
import { readFile } from "node:fs/promises";
import { replaceFile } from "@strongroom/os/files";
import { asError, type Entropy } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { VolumeFile } from "./contents.ts";

const KEY_BYTES = 32;

/** Reads the key, or creates its file. Throws `SetupError`. */
export async function loadVersionKey(path: string, entropy: Entropy): Promise<Uint8Array> {
  try {
    const key = await readFile(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
      const created = entropy.bytes(KEY_BYTES);
      replaceFile(path, created, 0o600, { flush: true });
      return created;
    });
    if (key.length < KEY_BYTES) throw new Error(`it has fewer than ${KEY_BYTES} bytes`);
    return key;
  } catch (cause) {
    throw new SetupError(`cannot use the key in ${path}: ${asError(cause).message}`, { cause });
  }
}

/** Equal values have unrelated versions in other pods and other files. */
export function objectVersion(key: Uint8Array, podUid: string, { object, contents }: VolumeFile): string {
  const hmac = createHmac("sha256", key).update(JSON.stringify([podUid, object.name]));
  return hmac.update(contents).digest("base64url");
}
