/** The names of this folder that `@strongroom/system` uses. */

export { checkApproved } from "./permission.ts";
export { isOversized } from "./policy-size.ts";
export { PolicyStore, type StoredPolicy, selectorsOf } from "./policy-store.ts";
export { overlapping } from "./reach.ts";
