/** Renders the agent's templates. Nothing here writes a file: the caller does, once the whole rendering has succeeded. */
export { InputWatch } from "./input-watch.ts";
export { compileTemplate, mistakesIn, renderTemplate } from "./render.ts";
export type { AgentTemplate, Rendered } from "./types.ts";
