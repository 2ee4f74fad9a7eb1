export { MOVE_MARGIN_MS } from "@strongroom/audit";
export {
  CHANGE_ID,
  type ChangedSecret,
  changesIn,
  indexesAround,
  readChange,
  type StoredChange,
  timeOfChange,
  WIDE_INDEX,
} from "./change-rows.ts";
export { formerPaths, type LastMove, lastMove, lastMoveAt, movesSince } from "./later-moves.ts";
export { recordMove } from "./move-rows.ts";
export { SecretHistory, type Stay, type Whereabouts } from "./secret-history.ts";
