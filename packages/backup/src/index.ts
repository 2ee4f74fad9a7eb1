/** The places where backups are kept, and the names of their files. */
export { type BackupName, backupFileName, newestBackup, parseBackupName } from "./store/backup-name.ts";
export { type BackupStore, BackupStoreError, type StoredFile } from "./store/backup-store.ts";
export { type BucketLocation, BucketStore } from "./store/bucket-store.ts";
export { FolderStore } from "./store/folder-store.ts";
