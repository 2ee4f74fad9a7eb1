/** The names of this folder that `@strongroom/system` uses. */

export { type BackgroundTask, BackgroundWork } from "./background-work.ts";
export { eachAtMost } from "./each-at-most.ts";
export { isCopy, isHeld, isTestCopy, releaseOf } from "./hold.ts";
export { Lanes } from "./lanes.ts";
export type { LeaderStore } from "./leader-store.ts";
