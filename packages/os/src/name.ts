/** The system that this process runs on, and the refusal of what it cannot do. */
import { StrongroomError } from "@strongroom/runtime";

export type System = "linux" | "macos" | "windows";

/** Other Unix systems count as macOS: that branch needs only POSIX. */
export const SYSTEM: System =
  process.platform === "linux" ? "linux" : process.platform === "win32" ? "windows" : "macos";

/** A command, a flag or a setting that this system cannot honour. */
export class SystemError extends StrongroomError {
  readonly code = "unsupported_system";
}

/** Throws `SystemError` on other systems. `subject` begins the sentence, and `advice` follows it. */
export function requireLinux(subject: string, advice = ""): void {
  if (SYSTEM !== "linux") throw new SystemError(`${subject} runs only on Linux. ${advice}`.trimEnd());
}

/** Throws `SystemError` on Windows. `subject` begins the sentence, and `advice` follows it. */
export function requireUnix(subject: string, advice: string): void {
  if (SYSTEM === "windows") throw new SystemError(`${subject} does not work on Windows. ${advice}`);
}
