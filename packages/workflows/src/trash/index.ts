/** Lists the trash, restores from it, and deletes a folder into it. The command and the console both use it. */

export { described, pathOf as sharePath } from "../shares/share.ts";
export { shellWord } from "../shares/shell-word.ts";
export { entriesAt, listTrash, type TrashEntry, type TrashFilter } from "./entries.ts";
export {
  deleteFolder,
  describedIn,
  type FolderDeletion,
  type FolderPlan,
  folderEntries,
  obstaclesOfDeletion,
  planFolderDeletion,
} from "./folder-deletion.ts";
export {
  type EntryName,
  mayWorkLater,
  type Purged,
  purge,
  purgeEach,
  type Restored,
  type RestoreResult,
  restore,
  restoreCall,
  restoreEach,
} from "./restore.ts";
