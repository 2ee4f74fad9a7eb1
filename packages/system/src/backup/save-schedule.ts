/** Stores the settings of a schedule, and keeps what its runs have recorded about the same place. */
import { join } from "node:path";
import { archiveDueMs, type Destination, type ScheduleSettings, storeAt } from "@strongroom/core/backup";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { BackupHost } from "@strongroom/core/node";
import { invalid } from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

interface ScheduleWrite {
  readonly name: string;
  readonly settings: ScheduleSettings;
  readonly nowMs: number;
}

/** Contacts no store. Throws `LogicalError`. */
export function saveSchedule(
  { schedules, dependencies: { backups } }: Pick<CoreServices, "dependencies" | "schedules">,
  transaction: Transaction,
  { name, settings, nowMs }: ScheduleWrite,
): void {
  const before = schedules.get(transaction, name);
  const urlOf = checkedUrls(settings.destination, backups);
  const createdMs = Math.floor(nowMs);
  const { verified } = before ?? {};
  // A place without a backup gets one at once.
  const lastMs = verified && urlOf(verified.file) === verified.url ? verified.startMs : Number.NEGATIVE_INFINITY;
  const isSamePlace = before !== undefined && storeAt(before.destination, backups).url("") === urlOf("");
  const kept = isSamePlace ? before.archive : undefined;
  // Without a window only the owner stays, so that the next backup removes the segments.
  const archive = settings.logWindowSeconds ? kept : kept && { owner: kept.owner };
  const drill = isSamePlace ? before.drill : undefined;
  const changed = { createdMs, errors: 0, ...before, ...settings, archive, drill };
  const regularMs = Math.max(createdMs, lastMs + settings.intervalSeconds * 1000);
  schedules.put(transaction, name, {
    ...changed,
    dueMs: Math.min(regularMs, archiveDueMs(changed, createdMs)),
  });
}

/** Returns the addresses of files at a destination. Throws `LogicalError` if this node cannot use it. */
export function checkedUrls(destination: Destination, host: BackupHost): (file: string) => string {
  try {
    if (destination.type === "local") host.checkPath(join(destination.pathPrefix, "backup"));
    const store = storeAt(destination, host);
    return (file) => store.url(file);
  } catch (error) {
    throw error instanceof StrongroomError ? invalid(error.message) : error;
  }
}
