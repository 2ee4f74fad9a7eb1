/** The names of this folder that `@strongroom/system` uses. */

export { backfillIdOf, DUE_JOBS, isBackfill, isHeldJob, mountOfJob } from "./job-keys.ts";
export type { CoreJobKind } from "./job-owner.ts";
