/** The places where backups are kept, the names of their files, and the archived log. */
export { type CommittedLog, LogShipper } from "./log/log-shipper.ts";
export { firstBackupIn, listRuns, listWindows, type RestoreWindow, restoreWindows } from "./log/restore-window.ts";
export {
  encodeSegment,
  type LogEntry,
  type LogPosition,
  type Segment,
  type SegmentHeader,
  segmentMacInput,
} from "./log/segment.ts";
export { type ListedSegment, listSegments, segmentFileName, segmentFolder } from "./log/segment-name.ts";
export { ArchiveBrokenError, type NamedSegment, readSegments } from "./log/segment-reader.ts";
export type { MemberLink } from "./members/folder-calls.ts";
export { FolderPeers } from "./members/folder-peers.ts";
export { FolderService } from "./members/folder-service.ts";
export { MemberFolder } from "./members/member-folder.ts";
export { backupFileName, listBackups, parseBackupName, type StoredBackup } from "./store/backup-name.ts";
export { type BackupStore, BackupStoreError, type StoredFile } from "./store/backup-store.ts";
export { type BucketLocation, BucketStore } from "./store/bucket-store.ts";
export { type FolderGuard, FolderStore } from "./store/folder-store.ts";
export { removeOldBackups } from "./store/retention.ts";
export { tryStore } from "./store/store-trial.ts";
