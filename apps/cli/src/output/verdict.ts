/** The verdict of a check in a response, from which a command takes its last words and its exit code. */
import type { Verdict } from "@strongroom/runtime";
import { EXIT } from "../errors.ts";

/** The exit code of a check that cannot answer "yes". */
export const EXIT_INCOMPLETE = 3;

export function exitCodeOf({ answer }: Verdict): number {
  return answer === "yes" ? EXIT.ok : EXIT_INCOMPLETE;
}
