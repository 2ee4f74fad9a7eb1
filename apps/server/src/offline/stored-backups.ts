/** Finds out which clusters the backups in a store come from, and which backup is the newest of one history. */
import { type BackupStore, BackupStoreError, listBackups, type StoredBackup } from "@strongroom/backup";
import { peekSnapshot } from "@strongroom/cluster";
import { StrongroomError, toHex, toUuid } from "@strongroom/runtime";
import { decodeSealRecord } from "@strongroom/seal";

export { type BackupStore, BucketStore, FolderStore, listWindows } from "@strongroom/backup";
export { findRestorePoint, openRestorePoint } from "../replay/restore-point.ts";

/** The backups of one schedule of one cluster. */
export interface BackupSeries {
  /** The newest comes first. */
  readonly backups: readonly [StoredBackup, ...StoredBackup[]];
  /** Empty if no file of the series says so. */
  readonly clusterId: string;
  /** A cluster shares this with those that were restored from it. Empty like `clusterId`. */
  readonly barrierId: string;
}

const NEVER: AbortSignal = new AbortController().signal;
const PEEKS_MAX = 3;

/** Returns the series of the names that start with `prefix`, the newest first. Throws `BackupStoreError`. */
export async function surveyBackups(store: BackupStore, prefix: string): Promise<BackupSeries[]> {
  const series: BackupSeries[] = [];
  for (const [first, ...rest] of Map.groupBy(await listBackups(store, prefix, NEVER), ({ owner }) => owner).values()) {
    if (first !== undefined) series.push({ backups: [first, ...rest], ...(await originOf(store, [first, ...rest])) });
  }
  return series;
}

/**
 * Returns the name of the newest backup, if all others come from its cluster or from one that it has replaced. Throws
 * `BackupStoreError` otherwise. `advice` says how the operator names a file.
 */
export function newestOfOneHistory(all: readonly BackupSeries[], url: string, advice: string): string {
  const [newest, ...others] = all;
  if (newest === undefined) throw new BackupStoreError(`There is no scheduled backup at ${url}.`);
  const { clusterId, barrierId } = newest;
  const ofCluster = all.filter((series) => series.clusterId === clusterId);
  const sinceMs = Math.min(...ofCluster.map(({ backups }) => backups.at(-1)?.timeMs ?? 0));
  // A copy that took backups while its original still did is a history of its own.
  const isReplaced = (series: BackupSeries): boolean =>
    series.barrierId === barrierId && series.backups[0].timeMs < sinceMs;
  if (others.every((series) => clusterId !== "" && (series.clusterId === clusterId || isReplaced(series))))
    return newest.backups[0].name;
  const lines = all.map((series) => `\n  ${describeSeries(series)}`).join("");
  throw new BackupStoreError(`${url} has backups of clusters that do not follow from each other. ${advice}${lines}`);
}

export function describeSeries({ clusterId, backups }: BackupSeries): string {
  const [{ name, timeMs, bytes }] = backups;
  const count = backups.length === 1 ? "1 backup" : `${backups.length} backups`;
  return `cluster ${clusterId || "unknown"}: ${count}, the newest of ${new Date(timeMs).toISOString()} with ${bytes} bytes: ${name}`;
}

async function originOf(store: BackupStore, backups: readonly StoredBackup[]): Promise<Omit<BackupSeries, "backups">> {
  for (const { name } of backups.slice(0, PEEKS_MAX)) {
    try {
      const { header, sealRecord } = await peekSnapshot(store.read(name, NEVER));
      if (sealRecord !== undefined)
        return { clusterId: toUuid(header.clusterId), barrierId: toHex(decodeSealRecord(sealRecord).barrierId) };
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
    }
  }
  return { clusterId: "", barrierId: "" };
}
