/** The processes of this machine, as Linux shows them in `/proc`. */
import { readdirSync, readFileSync } from "node:fs";
import { isatty } from "node:tty";
import { orUndefined } from "@strongroom/runtime";

export interface RunningProcess {
  readonly id: number;
  readonly parent: number;
  readonly group: number;
  /** The start time, which tells the process from a later one with the same id. */
  readonly started: string;
}

/** Returns undefined without `/proc`. Zombies do not count: they hold no port, and in a container they may stay for good. */
export function runningProcesses(): readonly RunningProcess[] | undefined {
  if (statusOf("self") === undefined) return undefined;
  return readdirSync("/proc").flatMap((name) => {
    const fields = /^\d+$/.test(name) ? statusOf(name) : undefined;
    // The main thread is a zombie already while other threads still close the process's files.
    if (fields === undefined || (fields[0] === "Z" && Number(fields[17]) <= 1)) return [];
    return { id: Number(name), parent: Number(fields[1]), group: Number(fields[2]), started: fields[19] ?? "" };
  });
}

/** Returns `roots` and all processes below them. */
export function descendantsOf(
  roots: readonly RunningProcess[],
  all: readonly RunningProcess[],
): readonly RunningProcess[] {
  const children = Map.groupBy(all, ({ parent }) => parent);
  const found = new Set(roots);
  for (const { id } of found) for (const child of children.get(id) ?? []) found.add(child);
  return [...found];
}

/** True if this process has a controlling terminal. */
export function hasTerminal(): boolean {
  const fields = statusOf("self");
  return fields === undefined ? [0, 1, 2].some(isatty) : fields[4] !== "0";
}

/** True if this process belongs to the terminal's foreground job. */
export function ownsTerminal(): boolean {
  const fields = statusOf("self");
  return fields === undefined ? isatty(0) : fields[2] === fields[5];
}

/** Returns the fields of proc_pid_stat(5) after the program's name. */
function statusOf(name: string): readonly string[] | undefined {
  return orUndefined(() => readFileSync(`/proc/${name}/stat`, "latin1").split(") ").at(-1)?.split(" "));
}
