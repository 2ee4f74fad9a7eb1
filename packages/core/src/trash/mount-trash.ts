/** Shows an engine the entries of its mount, so that they can move with their folder. */
import type { MountTrash } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { Mount } from "../mounts/mount-table.ts";
import type { Mounts } from "../mounts/mounts.ts";
import { deletedRows } from "./row-journal.ts";
import type { TrashStore } from "./trash-store.ts";

export function mountTrash(
  { mounts, trash }: { readonly mounts: Mounts; readonly trash: TrashStore },
  tx: Transaction,
  mount: Mount,
  nowMs: number,
): MountTrash {
  const { uuid: mountUuid } = mount.entry;
  return {
    async list() {
      const found: { id: string; path: string }[] = [];
      for await (const page of trash.entries(tx, nowMs)) {
        for (const entry of page)
          if (entry.mountUuid === mountUuid) found.push({ id: entry.id, path: entry.paths[0] ?? "" });
      }
      return found;
    },
    idsAt: (path) => trash.at(tx, { mountUuid, path }, nowMs).map(({ id }) => id),
    open(id) {
      const entry = trash.get(tx, id);
      if (entry?.mountUuid !== mountUuid || entry.untilMs <= nowMs) return undefined;
      return deletedRows(mounts.storage(tx, mount), trash.contents(tx, entry));
    },
    move(id, { rows, path, ...place }) {
      const entry = present(trash.get(tx, id), "an entry is opened before it moves");
      trash.remove(tx, entry);
      trash.add(tx, { ...entry, ...place, paths: [path], createdAt: [path] }, rows);
    },
    hasMount: (uuid) => mounts.all(tx, "read").trashed(uuid) !== undefined,
  };
}
