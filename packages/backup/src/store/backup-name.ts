/**
 * The names of scheduled backups: `PREFIX-20270131T120000.000Z-OWNER.snap`. The owner stands for one schedule of one
 * cluster. A restored copy is another cluster, so it never writes or removes a file of the original.
 */
import type { BackupStore } from "./backup-store.ts";

export interface BackupName {
  readonly filePrefix: string;
  readonly timeMs: number;
  /** 16 hexadecimal digits. */
  readonly owner: string;
}

const ENDING = /^-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z-([\da-f]{16})\.snap$/;
const ENDING_LENGTH = 43;

export function backupFileName({ filePrefix, timeMs, owner }: BackupName): string {
  return `${filePrefix}-${new Date(timeMs).toISOString().replace(/[-:]/g, "")}-${owner}.snap`;
}

/** Returns undefined for a name that no schedule gives. */
export function parseBackupName(name: string): BackupName | undefined {
  const [, year, month, day, hour, minute, second, owner] = ENDING.exec(name.slice(-ENDING_LENGTH)) ?? [];
  const timeMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  if (owner === undefined || Number.isNaN(timeMs)) return undefined;
  return { filePrefix: name.slice(0, -ENDING_LENGTH), timeMs, owner };
}

/** Returns the name of the latest scheduled backup of any owner among the files that start with `prefix`. */
export async function newestBackup(
  store: BackupStore,
  prefix: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  let newest: { readonly name: string; readonly timeMs: number } | undefined;
  for (const { name } of await store.list(prefix, signal)) {
    const timeMs = parseBackupName(name)?.timeMs;
    if (timeMs !== undefined && timeMs > (newest?.timeMs ?? -1)) newest = { name, timeMs };
  }
  return newest?.name;
}
