/** The parts that `audit search` and `audit tail` share. */
import { describeGap, type SearchGap } from "@strongroom/audit";
import { withoutControls } from "../../output/stream-output.ts";

export function gapWarning(gap: SearchGap): string {
  return `WARNING! The result is incomplete: ${withoutControls(describeGap(gap))}.\n`;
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
