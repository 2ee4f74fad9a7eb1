/** The internals that the tests under `test/` use. */
export { examineAgentConfig, knownKeys } from "../config/agent-config.ts";
export { AGENT_BLOCKS } from "../config/key-descriptions.ts";
