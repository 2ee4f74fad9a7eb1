/** The agent and the proxy, which keep an application's token and secrets current. */

export type { Overrides } from "./config/agent-config.ts";
export { runAgent } from "./run-agent.ts";
