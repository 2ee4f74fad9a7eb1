/** The names of this folder that `@strongroom/system` uses. */

export type { LoadedSnapshot } from "./loaded-snapshots.ts";
export { BACKUP_UNREADABLE } from "./reach-conditions.ts";
export { ageSeconds, type Destination, type Schedule, type ScheduleSettings, storeAt } from "./schedules.ts";
