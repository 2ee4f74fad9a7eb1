/** The names of this folder that `@strongroom/system` uses. */

export { archiveDueMs, archiveOf, behindSinceMs, removalErrorOf } from "./archive-state.ts";
export { restoreTimes } from "./archiving-cluster.ts";
export { drillAgeSeconds } from "./drill-state.ts";
export type { LoadedSnapshot } from "./loaded-snapshots.ts";
export { BACKUP_SHARES_DISK, BACKUP_UNREADABLE } from "./reach-conditions.ts";
export { ageSeconds, type Destination, type Schedule, type ScheduleSettings, storeAt } from "./schedules.ts";
