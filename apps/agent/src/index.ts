/** The agent and the proxy, which keep an application's token and secrets current. */

export { AgentError } from "./errors.ts";
