/** The names of this folder that `@strongroom/system` uses. */

export type { FeedEvent } from "./change-feed.ts";
export { resyncCounter } from "./feed-metrics.ts";
export type { FeedChange } from "./feed-rows.ts";
export { ALL_MOUNTS } from "./recordings.ts";
