import { asError, StrongroomError } from "@strongroom/runtime";

/** Something on the agent's machine failed: a file, a command or a listener. */
export class AgentError extends StrongroomError {
  readonly code = "agent";
}

/** Returns the result of `work`. If that throws, throws an `AgentError` whose message begins with `problem`. */
export function orFail<T>(problem: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new AgentError(`${problem}: ${asError(cause).message}`, { cause });
  }
}
