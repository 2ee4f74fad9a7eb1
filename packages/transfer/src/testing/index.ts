/** The helpers that the tests under `test/` use. */
export { newAgeKeys } from "./age-keys.ts";
