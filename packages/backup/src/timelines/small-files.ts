/** Reads and writes files that fit into memory. */
import type { BackupStore } from "../store/backup-store.ts";
import { FileDamagedError } from "./signed-file.ts";

/** Throws `FileDamagedError` for a file above `maxBytes`, and `BackupStoreError`. */
export async function readWhole(
  store: BackupStore,
  { name, maxBytes }: { readonly name: string; readonly maxBytes: number },
  signal: AbortSignal,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of store.read(name, signal)) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new FileDamagedError("it is larger than any file of its kind");
    chunks.push(chunk);
  }
  const file = new Uint8Array(bytes);
  let at = 0;
  for (const chunk of chunks) {
    file.set(chunk, at);
    at += chunk.length;
  }
  return file;
}

export async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

/** Makes a damaged file count as a missing one. */
export function unlessDamaged(error: unknown): undefined {
  if (!(error instanceof FileDamagedError)) throw error;
  return undefined;
}
