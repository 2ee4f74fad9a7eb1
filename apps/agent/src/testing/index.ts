/** The internals that the tests under `test/` use. */

export { Agent } from "../agent.ts";
export { examineAgentConfig, knownKeys, parseAgentConfig } from "../config/agent-config.ts";
export { AGENT_BLOCKS } from "../config/key-descriptions.ts";
export { testParts } from "./test-parts.ts";
