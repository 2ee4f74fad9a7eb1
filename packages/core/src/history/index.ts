export { MOVE_MARGIN_MS } from "@strongroom/audit";
export { type LastMove, lastMove, lastMoveAt, movesSince } from "./later-moves.ts";
export { recordMove } from "./move-rows.ts";
export { SecretHistory, type Stay } from "./secret-history.ts";
