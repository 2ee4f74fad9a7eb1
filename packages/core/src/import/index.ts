/** The names of this folder that `@strongroom/system` uses. */

export type { ImportServices } from "./imported-kind.ts";
export { type ItemOf, KIND_NAMES, type KindName } from "./imported-kinds.ts";
export { type Brought, Ledger } from "./ledger.ts";
export { nameOfToken, takesPart } from "./rehearsal-tokens.ts";
