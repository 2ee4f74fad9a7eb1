/** What the commands need to read a store of backups without a node. */
export {
  type Archive,
  type BackupStore,
  BucketStore,
  FolderStore,
  isSharedFile,
  isSharedPath,
  listTimelines,
  newestBackup,
  readArchive,
  resolveMoment,
} from "@strongroom/backup";
export { OFFLINE_READER } from "../replay/archive-reader.ts";
export {
  type UnusedLog,
  unaccountedText,
  unusedAfterFile,
  unusedAfterMoment,
  unusedText,
} from "../replay/restore-notes.ts";
export { openRestorePoint, type RestorableState } from "../replay/restore-point.ts";
