/** The agent and the proxy, which keep an application's token and secrets current. */

export { checkAgent } from "./check-agent.ts";
export type { Overrides } from "./config/agent-config.ts";
export { checkOutput, writeOutput } from "./host/output-file.ts";
export { renderOnce } from "./render-once.ts";
export { configSources, runAgent } from "./run-agent.ts";
