/** The names of this folder that `@strongroom/system` uses. */

export { PolicyStore, selectorsOf } from "./policy-store.ts";
