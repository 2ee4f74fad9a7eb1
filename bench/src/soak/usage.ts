/** What a node uses of memory, files and disk, and whether each has levelled off. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { LocalNode } from "@strongroom/cli";
import { processMemory } from "../process-memory.ts";
import { quantile } from "../quantile.ts";

/** `slack` is the step by which a quantity moves within its bound, such as a segment of the log. */
export const QUANTITIES = [
  { key: "residentMib", label: "resident MiB", slack: 0 },
  { key: "anonymousMib", label: "anonymous MiB", slack: 0 },
  { key: "openFiles", label: "open files", slack: 8 },
  { key: "logMib", label: "log MiB", slack: 16 },
  { key: "tableMib", label: "table MiB", slack: 8 },
  { key: "auditMib", label: "audit MiB", slack: 2 },
] as const;

export type Usage = Readonly<Record<(typeof QUANTITIES)[number]["key"], number>>;

export interface Verdict {
  readonly label: string;
  /** The 90th percentile in each quarter of the run. Memory and disk rise and fall, so a mean depends on the phase. */
  readonly quarters: readonly number[];
  readonly levelled: boolean;
}

/** The growth from the third quarter to the fourth that counts as level, if it is more than the slack. */
export const GROWTH_MAX = 0.05;

/** Undefined while the node does not run, or if it replaced a directory meanwhile. */
export function usageOf({ pid, dataDir }: LocalNode): Usage | undefined {
  if (pid === undefined) return undefined;
  try {
    const { residentMib, anonymousMib } = processMemory(pid);
    const diskMib = (prefix: string): number => {
      const folders = readdirSync(dataDir, { withFileTypes: true }).filter((entry) => entry.isDirectory());
      return filesMib(folders.filter(({ name }) => name.startsWith(prefix)).map(({ name }) => join(dataDir, name)));
    };
    const openFiles = readdirSync(`/proc/${pid}/fd`).length;
    const disk = { logMib: diskMib("wal"), tableMib: diskMib("state-"), auditMib: diskMib("audit") };
    return { residentMib, anonymousMib, openFiles, ...disk };
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes(String((error as NodeJS.ErrnoException).code))) return undefined;
    throw error;
  }
}

/** Without subdirectories: those of the table contain only hard links. */
function filesMib(directories: readonly string[]): number {
  const files = directories.flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)));
  return files.reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0) / 2 ** 20;
}

/** The samples were taken at equal intervals. */
export function verdictsOf(samples: readonly (Usage | undefined)[]): readonly Verdict[] {
  return QUANTITIES.map(({ key, label, slack }) => {
    const quarter = (n: number): number => {
      const part = samples.slice((n * samples.length) / 4, ((n + 1) * samples.length) / 4);
      return quantile(
        part.flatMap((usage) => usage?.[key] ?? []),
        0.9,
      );
    };
    const levelled = quarter(3) - quarter(2) <= Math.max(slack, quarter(2) * GROWTH_MAX);
    return { label, quarters: [0, 1, 2, 3].map(quarter), levelled };
  });
}
