/** Deletes into the trash, and restores from it. */
import { entriesAt, type Restored, restore, type TrashEntry } from "@strongroom/workflows/trash";
import { remove } from "./request.ts";
import { offerUndo } from "./undo.ts";
import { api } from "./workflows.ts";

/** Deletes a path, and offers to undo that if this token can. */
export async function removeUndoably(path: string): Promise<void> {
  // A deletion must not fail for the trash.
  const entries = (): Promise<readonly TrashEntry[]> => entriesAt(api, path).catch(() => []);
  const earlier = new Set((await entries()).map(({ id }) => id));
  await remove(path);
  const entry = (await entries()).find(({ id }) => !earlier.has(id));
  if (entry === undefined) return;
  offerUndo({ text: `Deleted ${entry.path}.`, undo: async () => resultLines(await restoreWaiting(entry)) });
}

/** Waits for a namespace whose leases are still being revoked. */
export function restoreWaiting(entry: TrashEntry, to?: string): Promise<Restored> {
  return restore(api, entry, { to, pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)) });
}

export function resultLines(restored: Restored): readonly string[] {
  return [`Restored ${restored.restored_path}.`, ...effectLines(restored)];
}

/** Says who gains by a restore, and what cannot return. */
export function effectLines({ gains, warnings }: Restored): readonly string[] {
  const byHolder = [...Map.groupBy(gains, ({ who }) => who)];
  return [
    ...byHolder.map(([who, all]) => `Access for ${who}: ${all.map(({ what }) => what).join(", ")}.`),
    ...warnings,
  ];
}
