/** The controller, and the definitions of its kinds. */
export { runController } from "./controller.ts";
export { customResourceDefinitions } from "./definitions.ts";
