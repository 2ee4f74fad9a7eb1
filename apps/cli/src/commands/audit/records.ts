/** The parts that `audit search` and `audit tail` share. */
import type { SearchGap } from "@strongroom/audit";
import { withoutControls } from "../../output/stream-output.ts";

/** The exit code of a result that lacks the records of a node or of a period. */
export const EXIT_INCOMPLETE = 3;

export function gapWarning({ node, message }: SearchGap): string {
  const reason = withoutControls(node === "" ? message : `node ${node}: ${message}`);
  return `WARNING! The result is incomplete: ${reason}.\n`;
}

/** Leaves out flags that were not given, which a policy may not allow as parameters. */
export function queryOf(
  flags: Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>,
): Record<string, string> {
  const given = Object.entries(flags).filter(
    ([, value]) => value !== undefined && value !== false && String(value) !== "",
  );
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
}
