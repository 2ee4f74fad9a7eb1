/** The webhook that adds the agent to pods. */
export { runInjector } from "./injector.ts";
