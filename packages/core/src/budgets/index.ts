/** The names of this folder that `@strongroom/system` uses. */

export { accountIn } from "./budgets.ts";
export { UPKEEP } from "./turns.ts";
