/** The verdict of a check in a response, from which a command takes its last words and its exit code. */
import { type Verdict, verdictOf } from "@strongroom/runtime";
import { EXIT } from "../errors.ts";

/** The exit code of a check that cannot answer "yes". */
export const EXIT_INCOMPLETE = 3;

/** A server of release 0.4.0 sends no verdict. It then follows from `reasons`. */
export function verdictIn(data: object | null | undefined, reasons: Parameters<typeof verdictOf>[0]): Verdict {
  return (data as { readonly verdict?: Verdict } | undefined)?.verdict ?? verdictOf(reasons);
}

export function exitCodeOf({ answer }: Verdict): number {
  return answer === "yes" ? EXIT.ok : EXIT_INCOMPLETE;
}
