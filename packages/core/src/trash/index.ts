/** The names of this folder that `@strongroom/system` uses. */

export { deletedRows } from "./row-journal.ts";
export { type Deleter, newestFirst, type TrashEntry, valueOfContents } from "./trash-entry.ts";
export { TRASH_FOLDER, trashEntryIn } from "./trash-store.ts";
