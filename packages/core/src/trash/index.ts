/** The names of this folder that `@strongroom/system` uses. */

export { mountTrash } from "./mount-trash.ts";
export { deletedRows } from "./row-journal.ts";
export { contentsOfValue, type Deleter, newestFirst, type TrashEntry, valueOfContents } from "./trash-entry.ts";
export { TRASH_FOLDER, trashEntryIn } from "./trash-store.ts";
export type { TrashedPlace, TrashedScope } from "./trashed-places.ts";
