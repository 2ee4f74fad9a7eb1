/** The names of this folder that `@strongroom/system` uses. */

export { notAWrappingToken } from "./response-wrapper.ts";
