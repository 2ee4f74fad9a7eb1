/** The places where backups are kept, the names of their files, the archived log, and its timelines. */
export { findArchiveEnd, findBranch } from "./log/archive-end.ts";
export type { CommittedLog } from "./log/committed-log.ts";
export type { LogPosition } from "./log/log-position.ts";
export { LogShipper } from "./log/log-shipper.ts";
export type { RestoreWindow } from "./log/restore-window.ts";
export {
  encodeSegment,
  type LogEntry,
  type Segment,
  type SegmentHeader,
  segmentMacInput,
  segmentSignature,
} from "./log/segment.ts";
export { type ListedSegment, listSegments, segmentFileName, segmentFolder } from "./log/segment-name.ts";
export { ArchiveBrokenError, type NamedSegment, readSegments } from "./log/segment-reader.ts";
export { isSharedFile, isSharedPath, type MemberLink } from "./members/folder-calls.ts";
export { FolderPeers } from "./members/folder-peers.ts";
export { FolderService } from "./members/folder-service.ts";
export { MemberFolder } from "./members/member-folder.ts";
export { checkFile } from "./read-back/file-check.ts";
export { ReadBack, type ReadBackFinding, type ReadBackProgress } from "./read-back/read-back.ts";
export { gapsBetween, mergedSpans, wholeRuns } from "./read-back/spans.ts";
export { backupFileName, listBackups, parseBackupName, type StoredBackup } from "./store/backup-name.ts";
export { type BackupStore, BackupStoreError, type StoredFile } from "./store/backup-store.ts";
export { type BucketLocation, BucketStore } from "./store/bucket-store.ts";
export { type FolderGuard, FolderStore } from "./store/folder-store.ts";
export { removeOldBackups, removeOldLog } from "./store/retention.ts";
export { tryStore } from "./store/store-trial.ts";
export {
  type Archive,
  type ArchiveReader,
  type BackupHeader,
  lineOf,
  readArchive,
  type Timeline,
} from "./timelines/archive.ts";
export { notableLeadOf, wallTimeOf } from "./timelines/clock-history.ts";
export { MARK_EVERY_MS, type Mark, markFolder } from "./timelines/mark.ts";
export { damagedBackupAdvice, type Moment, resolveMoment } from "./timelines/moment.ts";
export { MomentRefusedError } from "./timelines/moment-refused.ts";
export { restoreWindows, type TimelineWindow } from "./timelines/restore-windows.ts";
export { FileDamagedError, type Signature } from "./timelines/signed-file.ts";
export { chooseTimeline } from "./timelines/timeline-choice.ts";
export { listTimelines, newestBackup } from "./timelines/timeline-listing.ts";
export { type Branch, idBytes, recordTimeline, type TimelineRecord } from "./timelines/timeline-record.ts";
