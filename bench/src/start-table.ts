/** The table of `npm run bench -- start`. */
import { markdownTable } from "./table.ts";

/** A value for the baseline, and one for this checkout. */
export type Pair<T> = Readonly<Record<"before" | "now", T>>;

export interface StartResult {
  /** The earlier release. */
  readonly baseline: string;
  readonly cpuMs: Pair<number>;
  readonly newMib: Pair<number>;
  readonly restartedMib: Pair<number>;
}

export function startResultTable({ baseline, cpuMs, newMib, restartedMib }: StartResult): string {
  const figures = {
    "CPU ms from the start to the first read": cpuMs,
    "resident MiB of an idle node that is new": newMib,
    "resident MiB of an idle node after a restart": restartedMib,
  };
  return markdownTable(
    ["figure", "now", baseline, "multiple"],
    Object.entries(figures).map(([name, { before, now }]) => [name, now, before, `${(now / before).toFixed(2)} ×`]),
  );
}
