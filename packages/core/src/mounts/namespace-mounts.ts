/** The mounts of all namespaces are stored in one table. Each namespace reads and changes only its own entries. */
import { LogicalError } from "@strongroom/logical";
import { assert } from "@strongroom/runtime";
import { ownerId, ROOT_NAMESPACE } from "../common/namespace.ts";
import type { MountEntry, MountTableState } from "./mount-entry.ts";

/** Namespaces share the rows of the table, so one of them must not fill a row with a few entries. */
const MAX_ENTRY_BYTES = 8192;

/** Returns a function that gives the entries of a namespace, by its id. */
export function byNamespace(state: MountTableState): (id: string) => MountTableState {
  const mounts = Map.groupBy(state.mounts, ownerId);
  const closing = Map.groupBy(state.closing, ownerId);
  const tuned = Map.groupBy(state.tuned, ownerId);
  return (id) => ({ mounts: mounts.get(id) ?? [], closing: closing.get(id) ?? [], tuned: tuned.get(id) ?? [] });
}

/**
 * Replaces the entries of one namespace. Unchanged entries keep their order, so that their rows are not written again.
 * Throws `LogicalError` for an entry that is too large.
 */
export function withNamespace(state: MountTableState, id: string, own: MountTableState): MountTableState {
  const merged = (list: keyof MountTableState): readonly MountEntry[] => {
    const added = new Set(own[list]);
    const kept = state[list].filter((entry) => ownerId(entry) !== id || added.delete(entry));
    for (const entry of added) {
      assert(ownerId(entry) === id, "a namespace changes only its own mounts");
      if (id !== ROOT_NAMESPACE.id && Buffer.byteLength(JSON.stringify(entry)) > MAX_ENTRY_BYTES) {
        throw new LogicalError("invalid_request", `the settings of a mount may take ${MAX_ENTRY_BYTES} bytes`);
      }
    }
    return [...kept, ...added];
  };
  return { mounts: merged("mounts"), closing: merged("closing"), tuned: merged("tuned") };
}
