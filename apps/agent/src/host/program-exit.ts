import type { ProgramEnd } from "@strongroom/delivery/host";
import { exitCodeOf } from "@strongroom/os";
import { AgentError } from "../errors.ts";

/** Returns the exit code of a command as a shell reports it, or the reason why it did not start. */
export function exitOf([name]: readonly string[], end: ProgramEnd): number | AgentError {
  if (typeof end !== "object") return exitCodeOf(end);
  return new AgentError(`cannot run ${name}: ${end.errorCode === "ENOENT" ? "command not found" : end.errorCode}`);
}
