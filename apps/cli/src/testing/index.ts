/** The helpers and internals that the tests under `test/` use. */

export { type Result, type RunOptions, run, startHarness } from "./harness.ts";
