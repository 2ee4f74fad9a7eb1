/** The names of this folder that `@strongroom/system` uses. */

export { type EventFilter, parseEventFilter } from "./event-filter.ts";
export { encodeMessage, type LiveMessage, LiveStream } from "./live-stream.ts";
export type { StreamBudget, WithAccess } from "./open-streams.ts";
export { mayRead, requireRequest } from "./stream-access.ts";
export { TICKET_TTL_SECONDS } from "./tickets.ts";
export { WatchedPath } from "./watched-path.ts";
