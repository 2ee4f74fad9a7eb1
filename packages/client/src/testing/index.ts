/** The internals that the tests under `test/` use. */
export { openServices } from "../open-services.ts";
export type { CallChannel } from "../transport/channel.ts";
export { tryError } from "../transport/try-error.ts";
