/** Compares secrets by key, and turns the differences into a change. */
export {
  byStage,
  type Cell,
  type Direction,
  type Held,
  offeredChanges,
  offerOf,
  type Row,
  rowId,
  rowsOf,
} from "./comparison.ts";
export {
  CHANGE_SECRETS_MAX,
  type ChangedSecret,
  changeBody,
  changesOf,
  type KeyChange,
  kindOf,
} from "./secret-change.ts";
