/** The names of this folder that `@strongroom/system` uses. */

export { type Brought, Ledger } from "./ledger.ts";
export type { MoveServices } from "./moved-kind.ts";
export { type ItemOf, KIND_NAMES, type KindName } from "./moved-kinds.ts";
