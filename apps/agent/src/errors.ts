import { StrongroomError } from "@strongroom/runtime";

/** Something on the agent's machine failed: a file, a command or a listener. */
export class AgentError extends StrongroomError {
  readonly code = "agent";
}
