/** Tells a damaged file from a missing one, and both from a store that is away. */
import { StrongroomError } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError } from "../store/backup-store.ts";

export type FileCheck<T> =
  | { readonly kind: "sound"; readonly content: T }
  | { readonly kind: "missing" }
  | { readonly kind: "damaged"; readonly reason: string };

/** `read` throws a `StrongroomError` for a file that is of no use. Throws if the store is away, or the node is sealed. */
export async function checkFile<T>(
  { store, name }: { readonly store: BackupStore; readonly name: string },
  read: () => Promise<T>,
  signal: AbortSignal,
): Promise<FileCheck<T>> {
  for (let attempt = 1; ; attempt++) {
    try {
      return { kind: "sound", content: await read() };
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof StrongroomError) || error.code === "sealed") throw error;
      if (error instanceof BackupStoreError) {
        // A store that still lists the file, and refuses it again, has lost it or moved it to cold storage.
        if (!(await store.list(name, signal)).some((file) => file.name === name)) return { kind: "missing" };
        if (attempt === 1) continue;
      }
      return { kind: "damaged", reason: `${store.url(name)} cannot be used: ${error.message}` };
    }
  }
}
