/**
 * The names of scheduled backups: `PREFIX-20270131T120000.000Z-OWNER.snap`. The owner stands for one schedule of one
 * timeline. A restored copy has another timeline, so it never writes or removes a file of the original.
 */
import type { BackupStore, StoredFile } from "./backup-store.ts";

interface BackupName {
  readonly filePrefix: string;
  readonly timeMs: number;
  /** 16 hexadecimal digits. */
  readonly owner: string;
}

export type StoredBackup = StoredFile & BackupName;

const ENDING = /^-([\dT.]{19}Z)-([\da-f]{16})\.snap$/;
const TIME = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z$/;
const ENDING_LENGTH = 43;

export function backupFileName({ filePrefix, timeMs, owner }: BackupName): string {
  return `${filePrefix}-${compactTime(timeMs)}-${owner}.snap`;
}

/** Returns undefined for a name that no schedule gives. */
export function parseBackupName(name: string): BackupName | undefined {
  const [, time = "", owner] = ENDING.exec(name.slice(-ENDING_LENGTH)) ?? [];
  const timeMs = parseCompactTime(time);
  if (owner === undefined || timeMs === undefined) return undefined;
  return { filePrefix: name.slice(0, -ENDING_LENGTH), timeMs, owner };
}

/** Lists the scheduled backups of all owners whose names start with `prefix`, the newest first. */
export async function listBackups(store: BackupStore, prefix: string, signal: AbortSignal): Promise<StoredBackup[]> {
  return backupsAmong(await store.list(prefix, signal));
}

/** Returns the scheduled backups of a listing, the newest first. */
export function backupsAmong(files: readonly StoredFile[]): StoredBackup[] {
  const backups = files.flatMap((file) => {
    const named = parseBackupName(file.name);
    return named === undefined ? [] : [{ ...file, ...named }];
  });
  return backups.sort((a, b) => b.timeMs - a.timeMs);
}

/** A time for a file's name, such as `20270131T120000.000Z`. */
export function compactTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/[-:]/g, "");
}

export function parseCompactTime(text: string): number | undefined {
  const [, year, month, day, hour, minute, second] = TIME.exec(text) ?? [];
  const timeMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  return Number.isNaN(timeMs) ? undefined : timeMs;
}
