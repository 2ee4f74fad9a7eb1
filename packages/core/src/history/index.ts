export { MOVE_MARGIN_MS } from "@strongroom/audit";
export { recordMove } from "./move-rows.ts";
export { SecretHistory, type Stay } from "./secret-history.ts";
