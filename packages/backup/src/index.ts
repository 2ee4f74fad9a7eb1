/** The places where backups are kept, and the names of their files. */
export { backupFileName, listBackups, parseBackupName, type StoredBackup } from "./store/backup-name.ts";
export { type BackupStore, BackupStoreError, type StoredFile } from "./store/backup-store.ts";
export { type BucketLocation, BucketStore } from "./store/bucket-store.ts";
export { type FolderGuard, FolderStore } from "./store/folder-store.ts";
export { removeOldBackups } from "./store/retention.ts";
