/** Compares secrets by key, and turns the differences into a change. */
export { byStage, type Cell, type Held, type Row, rowId, rowsOf } from "./comparison.ts";
export { noteOf, type Offer, type Offers, offersBetween, replaces, staleKeys } from "./offers.ts";
export {
  CHANGE_SECRETS_MAX,
  type ChangedSecret,
  changeBody,
  changesOf,
  type KeyChange,
  kindOf,
} from "./secret-change.ts";
export type { Column } from "./surroundings.ts";
