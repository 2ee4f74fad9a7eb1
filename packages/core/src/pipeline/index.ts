/** The names of this folder that `@strongroom/system` uses. */

export { requestCommands } from "./request-commands.ts";
