/** The names of this folder that `@strongroom/system` uses. */

export { cloudEvent, metadataOf, type VaultEvent } from "./cloud-event.ts";
export { type EventFilter, parseEventFilter } from "./event-filter.ts";
export { encodeMessage, type LiveMessage, LiveStream } from "./live-stream.ts";
export type { StreamBudget, WithAccess } from "./open-streams.ts";
export { mayRead, requireRequest } from "./stream-access.ts";
export { TICKET_TTL_SECONDS } from "./tickets.ts";
export { TokenLeases } from "./token-leases.ts";
export { WatchedPath } from "./watched-path.ts";
