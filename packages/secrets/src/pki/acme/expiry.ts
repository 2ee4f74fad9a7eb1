/**
 * Rows that the leader deletes after some time. Each has a marker in the folder of its period, `acme/expiry/PERIOD/`,
 * whose job deletes them.
 */
import { expiringRows, type JobKind, JsonRow, type LogicalStorage } from "@strongroom/logical";
import { DAY_MS } from "@strongroom/runtime";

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

const MARKER = new JsonRow<Marker>("an expiry marker", { format: 1 });

export function scheduleDeletion(storage: LogicalStorage, expiry: Expiry, paths: readonly string[]): void {
  MARKER.write(storage, markerPath(expiry), { paths });
}

/** Rounds a time up to the end of its day, for distant expiries, which would otherwise make thousands of folders. */
export function endOfDay(timeMs: number): number {
  return Math.ceil(timeMs / DAY_MS) * DAY_MS;
}

export function isScheduled(storage: LogicalStorage, expiry: Expiry): boolean {
  return storage.get(markerPath(expiry)) !== undefined;
}

/** Stays one period behind, for requests that began before their rows expired. */
export const ACME_EXPIRY: JobKind = {
  ...expiringRows(FOLDER, (name) => (Number.parseInt(name, 10) + 2) * PERIOD_MS),
  apply(storage, name) {
    for (const path of MARKER.read(storage, FOLDER + name)?.paths ?? []) storage.delete(path);
    storage.delete(FOLDER + name);
  },
};

function markerPath({ id, expiresMs }: Expiry): string {
  return FOLDER + periodOf(expiresMs) + id;
}

/** Padded, so that the order of the names is that of the times. */
function periodOf(timeMs: number): string {
  return `${String(Math.floor(timeMs / PERIOD_MS)).padStart(10, "0")}/`;
}
