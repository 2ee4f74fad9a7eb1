/**
 * Rows that the leader deletes after some time. Each has a marker in the folder of its period, `acme/expiry/PERIOD/`, so
 * the leader lists only what is due.
 */
import type { EngineTransactions, LogicalStorage } from "@strongroom/logical";
import { encodeRow, readRow } from "../../common/json-row.ts";

interface Marker {
  /** The rows to delete with the marker. */
  readonly paths: readonly string[];
}

interface Expiry {
  /** Unique within the period. */
  readonly id: string;
  readonly expiresMs: number;
}

const FOLDER = "acme/expiry/";
const PERIOD_MS = 10 * 60_000;
const DAY_MS = 86_400_000;
const MARKERS_PER_COMMIT = 128;
const COMMITS_PER_RUN = 64;

export function scheduleDeletion(storage: LogicalStorage, expiry: Expiry, paths: readonly string[]): void {
  storage.put(markerPath(expiry), encodeRow({ paths } satisfies Marker));
}

/** For distant expiries, which would otherwise make thousands of folders. */
export function endOfDay(timeMs: number): number {
  return Math.ceil(timeMs / DAY_MS) * DAY_MS;
}

export function isScheduled(storage: LogicalStorage, expiry: Expiry): boolean {
  return storage.get(markerPath(expiry)) !== undefined;
}

/** Does a bounded amount of work. Stays one period behind, for requests that began before their rows expired. */
export async function deleteExpired(context: EngineTransactions): Promise<void> {
  for (let commits = 0; commits < COMMITS_PER_RUN; commits++) {
    const markers = await context.read(async (storage) => {
      const [oldest] = await storage.list(FOLDER, { limit: 1 });
      if (oldest === undefined || oldest >= periodOf(context.nowMs() - PERIOD_MS)) return [];
      return (await storage.list(FOLDER + oldest, { limit: MARKERS_PER_COMMIT })).map((id) => FOLDER + oldest + id);
    });
    if (markers.length === 0) return;
    await context.write((storage) => {
      for (const marker of markers) {
        for (const path of readRow<Marker>(storage, marker)?.paths ?? []) storage.delete(path);
        storage.delete(marker);
      }
    });
  }
}

function markerPath({ id, expiresMs }: Expiry): string {
  return FOLDER + periodOf(expiresMs) + id;
}

/** Padded, so that the order of the names is that of the times. */
function periodOf(timeMs: number): string {
  return `${String(Math.floor(timeMs / PERIOD_MS)).padStart(10, "0")}/`;
}
